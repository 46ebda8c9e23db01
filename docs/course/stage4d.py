"""Stage 4d of docs/build-your-own-zab.md: stage 4c, with a leader that prefers the history of the latest epoch."""
import stage4c
from stage4a import serve_roles


class Follower(stage4c.Follower):
    current = 0

    def apply(self, record):
        super().apply(record)
        self.current = record.get("current", self.current)

    def store_and_acknowledge(self, leader, **record):
        if "history" in record:  # The record of a NEWLEADER.
            record["current"] = self.promised
        super().store_and_acknowledge(leader, **record)

    def acknowledge_epoch(self, leader):
        self.reply_when_durable(leader, "ACKEPOCH", current=self.current, history=self.history)


class Leader(stage4c.Leader):
    def rank(self, offer):
        return offer["current"], len(offer["history"])


if __name__ == "__main__":
    serve_roles(Follower, Leader)
