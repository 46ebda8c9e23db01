"""Stage 4e of docs/build-your-own-zab.md: stage 4d, with a new attempt when a leader's epoch is outdated."""
import stage4d
from stage4a import serve_roles


class Follower(stage4d.Follower):
    def receive(self, leader, kind, message):
        if kind == "PING" and message["epoch"] != self.current:
            self.reply_when_durable(leader, "CEPOCH")
        else:
            super().receive(leader, kind, message)


class Leader(stage4d.Leader):
    def on_current_epoch(self, sender, promised):
        if self.epoch is not None and promised > self.epoch:
            self.has_failed = True  # The next tick begins a new attempt.
        else:
            super().on_current_epoch(sender, promised)


if __name__ == "__main__":
    serve_roles(Follower, Leader)
