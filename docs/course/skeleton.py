"""The start of docs/build-your-own-zab.md: a server that forgets everything in a crash."""
import json
import sys

actions = []  # The response to the current event.


def act(kind, **fields):
    actions.append({"type": kind, **fields})


def serve(make_server):
    """Responds to each event with one line. A "start" event replaces the server, as a crash would."""
    for line in sys.stdin:
        event = json.loads(line)
        if event["type"] == "start":
            server = make_server(event)
        server.handle(event)
        print(json.dumps(actions), flush=True)
        actions.clear()


class Disk:
    """Appends records, and runs callbacks once the records before them are durable."""

    def __init__(self, count):
        self.written = self.durable = count
        self.waiting = []

    def write(self, record):
        act("write", record=record)
        self.written += 1

    def when_durable(self, callback):
        self.waiting.append((self.written, callback))
        self.on_durable(self.durable)

    def on_durable(self, count):
        self.durable = count
        while self.waiting and self.waiting[0][0] <= count:
            self.waiting.pop(0)[1]()


class Server:
    def __init__(self, start):
        self.disk = Disk(len(start["records"]))

    def handle(self, event):
        if event["type"] == "durable":
            self.disk.on_durable(event["count"])
        elif event["type"] == "submit":
            act("broadcast", value=event["value"], epoch=1)
            act("deliver", value=event["value"])


if __name__ == "__main__":
    serve(Server)
