"""Stage 4 of docs/build-your-own-zab.md: a new leader. It is stage 5, except that promises stay in memory."""
import stage5
from skeleton import serve


class Follower(stage5.Follower):
    def __init__(self, records):
        super().__init__(records)
        self.promised = self.current

    def promise(self, epoch):
        self.promised = epoch


class Server(stage5.Server):
    def __init__(self, start):
        super().__init__(start)
        self.follower = Follower(start["records"])


if __name__ == "__main__":
    serve(Server)
