"""Stage 5 of docs/build-your-own-zab.md: Zab as in the paper (Junqueira, Reed and Serafini, DSN 2011).

Every server is a follower. The server with the highest id that is alive also leads, and follows itself. A history is a
list of values, so a position in it replaces the zxid.
"""
from skeleton import Disk, act, serve

TICK_MS = 100
SUSPECT_MS = 300  # A server that is silent for this long is not a candidate.
ESTABLISH_MS = 1000  # A leader that is not established after this time starts again.


def send(to, kind, epoch, **fields):
    act("send", to=to, message={"type": kind, "epoch": epoch, **fields})


class Follower:
    def __init__(self, records):
        self.promised = 0  # The paper's f.p: the last epoch of a NEWEPOCH.
        self.current = 0  # The paper's f.a: the last epoch of a NEWLEADER.
        self.history = []
        for record in records:
            self.apply(record)
        self.disk = Disk(len(records))
        self.delivered = 0  # A restart loses the application's state, so delivery starts again.
        self.synchronized = False  # True from a NEWLEADER until the connection or the leader changes.

    def apply(self, record):
        self.promised = record.get("promised", self.promised)
        self.current = record.get("current", self.current)
        self.history = record.get("history", self.history) + record.get("append", [])

    def persist(self, **record):
        self.apply(record)
        self.disk.write(record)

    def promise(self, epoch):
        self.persist(promised=epoch)

    def reply_when_durable(self, leader, kind, **fields):
        epoch = self.promised
        self.disk.when_durable(lambda: send(leader, kind, epoch, **fields))

    def receive(self, leader, kind, epoch, message):
        if kind == "PING":
            if not (self.synchronized and epoch == self.current):
                send(leader, "CEPOCH", self.promised)
        elif kind == "NEWEPOCH" and epoch >= self.promised:
            is_new = epoch > self.promised
            if is_new:
                self.promise(epoch)
                self.synchronized = False
            self.reply_when_durable(leader, "ACKEPOCH", is_new=is_new, current=self.current, history=self.history)
        elif epoch != self.promised:
            return
        elif kind == "NEWLEADER":
            # One record makes the change of epoch and history atomic.
            self.persist(current=epoch, history=message["history"])
            self.synchronized = True
            self.reply_when_durable(leader, "ACK", length=len(self.history))
        elif kind == "PROPOSE" and self.synchronized:
            self.persist(append=[message["value"]])
            self.reply_when_durable(leader, "ACK", length=len(self.history))
        elif kind == "COMMIT" and self.synchronized:
            for value in self.history[self.delivered : message["length"]]:
                act("deliver", value=value)
                self.delivered += 1


class Leader:
    """One attempt to lead. It uses one epoch, and has no durable state."""

    def __init__(self, quorum, now):
        self.quorum = quorum
        self.deadline = now + ESTABLISH_MS
        self.epoch = None
        self.promises = {}  # The promised epoch of each server that sent CEPOCH.
        self.offers = {}  # The ACKEPOCH of each server that newly promised this epoch.
        self.followers = set()  # The servers that sent ACKEPOCH.
        self.history = None
        self.acknowledged = {}  # The length of the history that each follower has made durable.
        self.committed = None  # The length of the committed history, once the leader is established.
        self.initial_length = None

    def to_followers(self, kind, **fields):
        for follower in sorted(self.followers):
            send(follower, kind, self.epoch, **fields)

    def receive(self, sender, kind, epoch, message):
        if kind == "CEPOCH":
            self.on_current_epoch(sender, epoch)
        elif epoch != self.epoch:
            return
        elif kind == "ACKEPOCH":
            self.on_promise(sender, message)
        elif kind == "ACK" and self.history is not None:
            self.on_acknowledgement(sender, message["length"])

    def on_current_epoch(self, sender, promised):
        """Discovery: propose an epoch later than any that a quorum has promised."""
        self.promises[sender] = promised
        if self.epoch is not None:
            send(sender, "NEWEPOCH", self.epoch)
        elif len(self.promises) == self.quorum:
            self.epoch = max(self.promises.values()) + 1
            for server in sorted(self.promises):
                send(server, "NEWEPOCH", self.epoch)

    def on_promise(self, sender, message):
        """Discovery: adopt the best history of a quorum. Synchronization: send the history to a late follower."""
        self.followers.add(sender)
        if self.history is not None:
            send(sender, "NEWLEADER", self.epoch, history=self.history)
        # A repeated promise does not count, because another leader may have received the first one.
        elif message["is_new"]:
            self.offers[sender] = message
            if len(self.offers) == self.quorum:
                best = max(self.offers.values(), key=lambda offer: (offer["current"], len(offer["history"])))
                self.history = best["history"]
                self.initial_length = len(self.history)
                self.to_followers("NEWLEADER", history=self.history)

    def on_acknowledgement(self, sender, length):
        """Commit the longest prefix that a quorum has made durable. The first commit establishes the leader."""
        self.acknowledged[sender] = length
        lengths = sorted(self.acknowledged.values(), reverse=True)
        if len(lengths) < self.quorum:
            return
        if lengths[self.quorum - 1] == self.committed:
            send(sender, "COMMIT", self.epoch, length=self.committed)
        else:
            self.committed = lengths[self.quorum - 1]
            self.to_followers("COMMIT", length=self.committed)

    def submit(self, value, delivered):
        """Broadcast. Primary integrity requires that this server has delivered the initial history."""
        if self.committed is not None and delivered >= self.initial_length:
            act("broadcast", value=value, epoch=self.epoch)
            self.history.append(value)
            self.to_followers("PROPOSE", value=value)

    def has_failed(self, now):
        is_outdated = self.epoch is not None and max(self.promises.values()) > self.epoch
        return is_outdated or (self.committed is None and now > self.deadline)


class Server:
    def __init__(self, start):
        self.id, self.servers = start["id"], start["servers"]
        self.follower = Follower(start["records"])
        self.leader = None  # This server's attempt to lead, if any.
        self.elected = None
        self.last_seen = {server: start["now"] for server in self.servers}

    def tick(self, now):
        """The leader oracle. Only progress depends on its choice."""
        self.last_seen[self.id] = now
        elected = max(server for server, seen in self.last_seen.items() if now - seen < SUSPECT_MS)
        if elected != self.elected:
            self.elected, self.leader, self.follower.synchronized = elected, None, False
        if elected == self.id and (self.leader is None or self.leader.has_failed(now)):
            self.leader = Leader(len(self.servers) // 2 + 1, now)
        if self.leader:
            for server in self.servers:
                send(server, "PING", self.leader.epoch)
        act("timer", after=TICK_MS, timer="tick")

    def receive(self, sender, message, now):
        kind, epoch = message["type"], message["epoch"]
        if kind == "PING":
            self.last_seen[sender] = now
        if kind in ("CEPOCH", "ACKEPOCH", "ACK"):
            if self.leader:
                self.leader.receive(sender, kind, epoch, message)
        elif sender == self.elected:
            self.follower.receive(sender, kind, epoch, message)

    def handle(self, event):
        kind = event["type"]
        if kind in ("start", "timer"):
            self.tick(event["now"])
        elif kind == "receive":
            self.receive(event["from"], event["message"], event["now"])
        elif kind == "durable":
            self.follower.disk.on_durable(event["count"])
        elif kind == "reset" and event["peer"] == self.elected:
            self.follower.synchronized = False  # Proposals may be lost.
        elif kind == "submit" and self.leader:
            self.leader.submit(event["value"], self.follower.delivered)


if __name__ == "__main__":
    serve(Server)
