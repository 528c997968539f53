// Turns for the requests of all tabs that can be slow.
//
// Of a browser's six connections the stream of events takes one, slow requests three and the
// verdict one, so one is always left for requests that the agent answers at once. A tab sends the
// request itself when it has the turn, and all that waited for the same path get its outcome.

export interface Reply {
  status: number;
  statusText: string;
  isJson: boolean;
  body: ArrayBuffer;
}
export type Outcome = Reply | "timeout" | "failure";

/** A GET request that wants a turn. */
export interface Read {
  path: string;
  /** Whether it counts towards `LIMITED_MAX`. */
  isLimited: boolean;
  /** Counted from the start of its turn. */
  timeoutMs: number;
}

export type TurnEvent =
  { type: "turn"; id: string } | { type: "outcome"; id: string; outcome: Outcome };

export const LIMITED_MAX = 3;
/** How long after its timeout a turn is taken from a tab that has frozen or crashed. */
export const GRACE_MS = 2000;

interface Waiter extends Read {
  id: string;
}

interface Turn {
  sender: Waiter;
  /** They asked before the turn began, so the response is no older than their request. */
  followers: Waiter[];
  expiry: ReturnType<typeof setTimeout>;
}

export class Turns {
  private waiting: Waiter[] = [];
  /** By path. */
  private readonly running = new Map<string, Turn>();

  constructor(private readonly notify: (event: TurnEvent) => void) {}

  ask(id: string, read: Read): void {
    this.waiting.push({ ...read, id });
    this.grant();
  }

  /** Ends the turn of request `id`. */
  finish(id: string, outcome: Outcome): void {
    const turn = [...this.running.values()].find(({ sender }) => sender.id === id);
    if (!turn) return;
    for (const follower of this.end(turn))
      this.notify({ type: "outcome", id: follower.id, outcome });
    this.grant();
  }

  /** Drops requests. Those that waited for their outcome are next in line. */
  cancel(isCancelled: (id: string) => boolean): void {
    const isKept = ({ id }: Waiter): boolean => !isCancelled(id);
    this.waiting = this.waiting.filter(isKept);
    for (const turn of this.running.values()) {
      turn.followers = turn.followers.filter(isKept);
      if (!isKept(turn.sender)) this.waiting.unshift(...this.end(turn));
    }
    this.grant();
  }

  /** Returns the followers. */
  private end({ sender, followers, expiry }: Turn): Waiter[] {
    clearTimeout(expiry);
    this.running.delete(sender.path);
    return followers;
  }

  private grant(): void {
    for (const sender of [...this.waiting]) {
      const { id, path, isLimited, timeoutMs } = sender;
      if (this.running.has(path) || (isLimited && this.isFull())) continue;
      const followers = this.waiting.filter((it) => it.path === path && it !== sender);
      this.waiting = this.waiting.filter((it) => it.path !== path);
      const expiry = setTimeout(() => this.cancel((it) => it === id), timeoutMs + GRACE_MS);
      this.running.set(path, { sender, followers, expiry });
      this.notify({ type: "turn", id });
    }
  }

  private isFull(): boolean {
    return (
      [...this.running.values()].filter(({ sender }) => sender.isLimited).length >= LIMITED_MAX
    );
  }
}
