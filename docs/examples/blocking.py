"""An event loop for `zab fuzz --node`, for a library that expects each write to be durable when the call returns.

The simulator confirms a write only in a later event, so the call cannot really block. The loop lets the library
continue, but holds back its later actions and its next event until the write is durable. Other servers then see the
same as if the library had waited for an fsync. See docs/node.md#blocking-writes.
"""
import json
import sys
from collections import deque

outbox = deque()  # The server's actions that the simulator has not seen yet.


def act(kind, **fields):
    # The copy keeps a waiting message or record unchanged, even if the library reuses its objects.
    outbox.append(json.loads(json.dumps({"type": kind, **fields})))


class Process:
    """One server, from its start to its crash."""

    def __init__(self, make_server, start):
        outbox.clear()  # A crash loses the actions that were waiting.
        self.inbox = deque()  # The events that the server has not seen yet.
        self.written = self.durable = len(start["records"])
        self.server = make_server(start)

    def respond(self, event):
        """Runs the server until it is idle or waits for the disk. Returns the actions that may take effect."""
        if event["type"] == "durable":
            self.durable = event["count"]
        else:
            self.inbox.append(event)
        actions = []
        while outbox or self.inbox:
            # A write need not wait for the one before it, because a crash keeps a prefix of the records.
            if outbox and outbox[0]["type"] == "write":
                self.written += 1
                actions.append(outbox.popleft())
            elif self.durable < self.written:
                break
            elif outbox:
                actions.extend(self.release(outbox.popleft()))
            else:
                self.server.handle({**self.inbox.popleft(), "now": event["now"]})
        return actions

    def release(self, action):
        """Returns the action, unless it is lost. No message may cross from one connection to the next."""
        if action["type"] == "close":
            self.inbox = deque(e for e in self.inbox if e["type"] != "receive" or e["from"] != action["peer"])
        if action["type"] == "send" and any(e["type"] == "reset" and e["peer"] == action["to"] for e in self.inbox):
            return []  # The server wrote to a connection that has ended meanwhile.
        return [action]


def serve(make_server):
    """Calls make_server(event) at each "start". The server's handle(event) then gets each event except "durable"."""
    for line in sys.stdin:
        event = json.loads(line)
        if event["type"] == "start":
            process = Process(make_server, event)
        print(json.dumps(process.respond(event)), flush=True)
