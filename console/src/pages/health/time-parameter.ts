// Times in URL parameters.

/** Parses `14:05` (its latest occurrence) or `2026-12-23T14:05Z`; undefined if invalid. */
export function parseTimeParameter(text: string | undefined, now: Date): Date | undefined {
  if (text === undefined) return undefined;
  const [, hours, minutes] = /^(\d{1,2}):(\d\d)$/.exec(text) ?? [];
  if (hours !== undefined && minutes !== undefined) {
    if (Number(hours) > 23 || Number(minutes) > 59) return undefined;
    const at = new Date(now);
    at.setHours(Number(hours), Number(minutes), 0, 0);
    if (at > now) at.setDate(at.getDate() - 1);
    return at;
  }
  const at = new Date(/^\d{4}-\d\d-\d\dT/.test(text) ? text : NaN);
  return Number.isNaN(at.getTime()) ? undefined : at;
}

/** Formats a time in UTC, to the minute: `2026-12-23T14:05Z`. */
export function formatTimeParameter(at: Date): string {
  return `${at.toISOString().slice(0, 16)}Z`;
}
