"""Stage 4a of docs/build-your-own-zab.md: stage 3, with an election. Stages 4b to 4e extend its two roles."""
from skeleton import Disk, act, serve
from stage2 import send


class Follower:
    def __init__(self, records):
        self.disk = Disk(len(records))
        self.history, self.delivered, self.synchronized = [], 0, False
        for record in records:
            self.apply(record)

    def apply(self, record):
        self.history = record.get("history", self.history) + record.get("append", [])

    def reply_when_durable(self, leader, kind, **fields):
        self.disk.when_durable(lambda: send(leader, kind, **fields))

    def store_and_acknowledge(self, leader, **record):
        self.apply(record)
        self.disk.write(record)
        self.reply_when_durable(leader, "ACK", length=len(self.history))

    def receive(self, leader, kind, message):
        if kind == "PING" and not self.synchronized:
            self.reply_when_durable(leader, "CEPOCH")
        elif kind == "NEWLEADER":
            self.synchronized = True
            self.store_and_acknowledge(leader, history=message["history"])
        elif kind == "PROPOSE" and self.synchronized:
            self.store_and_acknowledge(leader, append=[message["value"]])
        elif kind == "COMMIT" and self.synchronized:
            for value in self.history[self.delivered : message["length"]]:
                act("deliver", value=value)
                self.delivered += 1


class Leader:
    """One attempt to lead."""

    def __init__(self, servers, follower):
        self.servers, self.follower = servers, follower
        self.quorum = len(servers) // 2 + 1
        self.epoch, self.history = 1, list(follower.history)
        self.acknowledged = {}
        self.has_failed = False  # Stage 4e sets this.

    def send(self, receivers, kind, **fields):
        for receiver in receivers:
            send(receiver, kind, epoch=self.epoch, **fields)

    def is_established(self):
        return len(self.acknowledged) >= self.quorum

    def receive(self, sender, kind, message):
        if kind == "CEPOCH":
            self.send([sender], "NEWLEADER", history=self.history)
        elif kind == "ACK":
            self.acknowledged[sender] = message["length"]
            if self.is_established():
                self.send(self.servers, "COMMIT", length=sorted(self.acknowledged.values())[-self.quorum])

    def submit(self, value):
        act("broadcast", value=value, epoch=self.epoch)
        self.history.append(value)
        self.send(self.servers, "PROPOSE", value=value)


class Server:
    def __init__(self, start, make_follower, make_leader):
        self.id, self.servers = start["id"], start["servers"]
        self.follower, self.make_leader = make_follower(start["records"]), make_leader
        self.elected = self.leader = None
        self.last_seen = {server: start["now"] for server in self.servers}

    def tick(self, now):
        self.last_seen[self.id] = now
        elected = max(server for server, seen in self.last_seen.items() if now - seen < 300)
        if elected != self.elected:
            self.elected, self.leader, self.follower.synchronized = elected, None, False
        if elected == self.id:
            if self.leader is None or self.leader.has_failed:
                self.leader = self.make_leader(self.servers, self.follower)
            self.leader.send(self.servers, "PING")
        act("timer", after=100, timer="tick")

    def receive(self, sender, kind, message, now):
        if kind == "PING":
            self.last_seen[sender] = now
        if kind in ("CEPOCH", "ACKEPOCH", "ACK"):
            if self.leader:
                self.leader.receive(sender, kind, message)
        elif sender == self.elected:
            self.follower.receive(sender, kind, message)

    def handle(self, event):
        kind = event["type"]
        if kind in ("start", "timer"):
            self.tick(event["now"])
        elif kind == "receive":
            self.receive(event["from"], event["message"]["type"], event["message"], event["now"])
        elif kind == "durable":
            self.follower.disk.on_durable(event["count"])
        elif kind == "reset" and event["peer"] == self.elected:
            self.follower.synchronized = False
        elif kind == "submit" and self.leader and self.leader.is_established():
            self.leader.submit(event["value"])


def serve_roles(make_follower, make_leader):
    serve(lambda start: Server(start, make_follower, make_leader))


if __name__ == "__main__":
    serve_roles(Follower, Leader)
