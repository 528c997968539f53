"""The registry of conformance tests, and the context in which each runs."""

from collections import namedtuple
from functools import cached_property

import packets as p
from client import unique

Test = namedtuple("Test", "name function version statements")
TESTS = []


def expand(text):
    """Lists the ids in a text with the notation of statements.txt."""
    ids = []
    for word in text.split():
        section, numbers = word.split("-")
        for ends in (part.split("..") for part in numbers.split(",")):
            ids += [f"{section}-{number}" for number in range(int(ends[0]), int(ends[-1]) + 1)]
    return ids


def checks(v3=None, v5=None, name=None):
    """Registers a test for each version that has a list of statements, even an empty one."""

    def register(function):
        for version, text in ((p.V3, v3), (p.V5, v5)):
            if text is not None:
                TESTS.append(Test(name or function.__name__, function, version, expand(text)))
        return function

    return register


class Case:
    """The client under test connects to `near`. Its peers connect to `far`."""

    def __init__(self, version, near, far):
        self.version, self.near, self.far = version, near, far
        self.is_v5 = version == p.V5
        self.topic, self.name = unique(), unique()
        self.clients = []

    def run(self, function):
        try:
            function(self)
        finally:
            for client in self.clients:
                client.close()

    def open(self, broker=None):
        self.clients.append((broker or self.near).open(self.version))
        return self.clients[-1]

    def connect(self, name=None, broker=None, **options):
        return self.open(broker).connect(name, **{"login": self.near.login} | options)

    def hello(self, name=None, **options):
        """The bytes of a CONNECT."""
        name = self.name if name is None else name
        return p.connect(self.version, name, **{"login": self.near.login} | options)

    def resume(self, **options):
        """Connects to this test's persistent session."""
        return self.connect(self.name, clean=False, **{"session_expiry": 600} | options)

    @cached_property
    def peer(self):
        return self.connect(broker=self.far)

    def subscriber(self, options=1):
        return self.connect().subscribe(self.topic, options=options)

    def watcher(self):
        """A peer that subscribes to this test's topic and all below it."""
        return self.connect(broker=self.far).subscribe(f"{self.topic}/#")

    def settle(self):
        """Waits until the near broker has all that the peer has published."""
        self.connect().drain(self.peer)

    def retain(self, payload, qos=1, **options):
        self.peer.publish(self.topic, payload, qos, retain=True, **options)
        self.settle()

    def refusal(self, data):
        """Sends the first bytes, and waits for the end. Returns the CONNACK, if there is one."""
        client = self.open()
        client.send(data)
        answer = client.read()
        if answer:
            assert answer.kind == p.CONNACK and answer.code and not answer.present, answer
            assert not client.ended()
        return answer
