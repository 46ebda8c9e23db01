"""Stage 4b of docs/build-your-own-zab.md: stage 4a, with a new epoch for each attempt."""
import stage4a


class Follower(stage4a.Follower):
    promised = 0

    def reply_when_durable(self, leader, kind, **fields):
        super().reply_when_durable(leader, kind, epoch=self.promised, **fields)

    def acknowledge_epoch(self, leader):
        self.reply_when_durable(leader, "ACKEPOCH")

    def receive(self, leader, kind, message):
        if kind == "NEWEPOCH" and message["epoch"] >= self.promised:
            if message["epoch"] > self.promised:
                self.promised, self.synchronized = message["epoch"], False
            self.acknowledge_epoch(leader)
        elif kind == "PING" or message["epoch"] == self.promised:
            super().receive(leader, kind, message)


class Leader(stage4a.Leader):
    def __init__(self, servers, follower):
        super().__init__(servers, follower)
        self.epoch = self.history = None
        self.promises = {}  # The epoch in each server's CEPOCH.
        self.offers = {}  # Each server's ACKEPOCH.

    def receive(self, sender, kind, message):
        if kind == "CEPOCH":
            self.on_current_epoch(sender, message["epoch"])
        elif kind == "ACKEPOCH" and message["epoch"] == self.epoch:
            self.on_promise(sender, message)
        elif message["epoch"] == self.epoch:
            super().receive(sender, kind, message)

    def on_current_epoch(self, sender, promised):
        self.promises[sender] = promised
        if self.epoch is not None:
            self.send([sender], "NEWEPOCH")
        elif len(self.promises) == self.quorum:
            self.epoch = max(self.promises.values()) + 1
            self.send(self.promises, "NEWEPOCH")

    def on_promise(self, sender, message):
        self.offers[sender] = message
        if self.history is not None:
            self.send([sender], "NEWLEADER", history=self.history)
        elif len(self.offers) == self.quorum:
            self.adopt()
            self.send(self.offers, "NEWLEADER", history=self.history)

    def adopt(self):
        self.history = list(self.follower.history)


if __name__ == "__main__":
    stage4a.serve_roles(Follower, Leader)
