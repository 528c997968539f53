"""Enters the sales that `recv --from` prints into SQLite, each with its offset."""

import json
import sqlite3
import subprocess
import sys

ledger, program, socket = sys.argv[1:]
db = sqlite3.connect(ledger, timeout=300)
db.execute("CREATE TABLE IF NOT EXISTS sales (offset INTEGER PRIMARY KEY, sale TEXT)")
while True:
    # The database has the place, since a name also counts the lines that were left in a pipe.
    (last,) = db.execute("SELECT coalesce(max(offset), 0) FROM sales").fetchone()
    command = [program, "recv", "--json", "--from", str(last + 1), "sales/#", "--socket", socket]
    # Once this script is killed, `recv` would wait for its agent for ever.
    command = ["setpriv", "--pdeathsig", "KILL", *command]
    with subprocess.Popen(command, stdout=subprocess.PIPE) as recv:
        for event in map(json.loads, recv.stdout):
            if event["event"] == "message":
                with db:
                    db.execute("INSERT INTO sales VALUES (?, ?)", (event["offset"], event["text"]))
