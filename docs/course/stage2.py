"""Stage 2 of docs/build-your-own-zab.md: broadcast with a fixed leader, which also follows itself."""
from skeleton import Disk, act, serve

LEADER = 1


def send(to, kind, **fields):
    act("send", to=to, message={"type": kind, **fields})


class Server:
    def __init__(self, start):
        self.id, self.servers = start["id"], start["servers"]
        self.disk = Disk(len(start["records"]))
        self.history = []
        for record in start["records"]:
            self.apply(record)
        self.delivered = 0
        # Only the leader uses these.
        self.proposed = []
        self.acknowledged = {server: 0 for server in self.servers}

    def apply(self, record):
        self.history = record.get("history", self.history) + record.get("append", [])

    def store_and_acknowledge(self, **record):
        self.apply(record)
        self.disk.write(record)
        length = len(self.history)
        self.disk.when_durable(lambda: send(LEADER, "ACK", length=length))

    def to_all(self, kind, **fields):
        for server in self.servers:
            send(server, kind, **fields)

    def receive(self, sender, kind, message):
        if kind == "PROPOSE":
            self.store_and_acknowledge(append=[message["value"]])
        elif kind == "ACK":
            self.acknowledged[sender] = message["length"]
            lengths = sorted(self.acknowledged.values(), reverse=True)
            self.to_all("COMMIT", length=lengths[len(self.servers) // 2])
        elif kind == "COMMIT":
            for value in self.history[self.delivered : message["length"]]:
                act("deliver", value=value)
                self.delivered += 1

    def handle(self, event):
        if event["type"] == "durable":
            self.disk.on_durable(event["count"])
        elif event["type"] == "receive":
            self.receive(event["from"], event["message"]["type"], event["message"])
        elif event["type"] == "submit" and self.id == LEADER:
            act("broadcast", value=event["value"], epoch=1)
            self.proposed.append(event["value"])
            self.to_all("PROPOSE", value=event["value"])


if __name__ == "__main__":
    serve(Server)
