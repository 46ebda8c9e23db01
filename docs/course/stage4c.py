"""Stage 4c of docs/build-your-own-zab.md: stage 4b, with a leader that adopts the longest history."""
import stage4b
from stage4a import serve_roles


class Follower(stage4b.Follower):
    def acknowledge_epoch(self, leader):
        self.reply_when_durable(leader, "ACKEPOCH", history=self.history)


class Leader(stage4b.Leader):
    def rank(self, offer):
        return len(offer["history"])

    def adopt(self):
        self.history = max(self.offers.values(), key=self.rank)["history"]
        self.adopted_length = len(self.history)

    def submit(self, value):
        if self.follower.delivered >= self.adopted_length:
            super().submit(value)


if __name__ == "__main__":
    serve_roles(Follower, Leader)
