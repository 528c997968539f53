"""An agent's front ends, for the scripts that compare them.

Their arguments are the program, a seed, and for each agent its socket and ports, with commas.
"""

import json
import random
import subprocess
import sys
import urllib.error
import urllib.parse
import urllib.request
from pathlib import Path

import psycopg

sys.path.insert(0, str(Path(__file__).resolve().parents[4] / "tests/testbed"))
from waiting import HANG_LIMIT

PROGRAM, SEED = sys.argv[1], int(sys.argv[2])
DICE = random.Random(SEED)


class Refused(Exception):
    pass


class Agent:
    def __init__(self, description):
        self.socket, self.http_port, sql_port, *self.mqtt_port = description.split(",")
        place = f"host=127.0.0.1 port={sql_port} user=me dbname=spinglass"
        self.sql = psycopg.connect(place, autocommit=True, prepare_threshold=None)

    def words(self, command, *arguments):
        return [PROGRAM, *command.split(), "--socket", self.socket, *arguments]

    def run(self, command, *arguments):
        words = self.words(command, *arguments)
        ran = subprocess.run(
            words, capture_output=True, text=True, timeout=HANG_LIMIT, check=False
        )
        if ran.returncode != 0:
            raise Refused(ran.stderr)
        return ran

    def open(self, path, body=None, method=None, headers=(), **parameters):
        url = f"http://127.0.0.1:{self.http_port}/v1/{path}?{urllib.parse.urlencode(parameters)}"
        request = urllib.request.Request(url, body, dict(headers), method=method)
        try:
            return urllib.request.urlopen(request, timeout=HANG_LIMIT)
        except urllib.error.HTTPError as error:
            assert error.code == 400, error.read()
            raise Refused(error.read()) from error

    def get(self, path, **parameters):
        with self.open(path, **parameters) as response:
            return json.load(response)


def texts(connection, sql):
    """The rows of a query as psql prints them."""
    result = connection.pgconn.exec_(sql.encode())
    if result.status != psycopg.pq.ExecStatus.TUPLES_OK:
        raise Refused(result.error_message)
    cells = [
        [result.get_value(r, c) for c in range(result.nfields)]
        for r in range(result.ntuples)
    ]
    return [[None if it is None else it.decode() for it in row] for row in cells]


AGENTS = [Agent(it) for it in sys.argv[3:]]
