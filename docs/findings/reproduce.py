#!/usr/bin/env python3
"""Reproduces five bugs of Apache ZooKeeper 3.9.6. Needs Java and Python 3.8+ on a Unix system.

The script starts unmodified servers on free loopback ports, with the timeouts of zoo_sample.cfg.
It injects faults only with signals. JVMFLAGS adds options for Java.

bugs:
  lost-writes     five servers lose 50 acknowledged writes, and two clients hold the same lock
  failed-restart  a server that is killed while it catches up cannot start again
  lock-deadlock   the lock recipe misses its own node after a reconnect, and then waits for that node
  stale-acl       a write that is pipelined behind setACL is checked against the old ACL
  lost-events     a client that reconnects twice never gets the event for a watched node

exit codes:
  0  the schedule completed and the bug did not occur
  1  the bug occurred
  2  usage error
  4  inconclusive: the schedule did not complete
"""
import argparse
import os
import re
import shutil
import signal
import socket
import struct
import subprocess
import sys
import tempfile
import threading
import time
import traceback
from contextlib import contextmanager
from pathlib import Path

HOST = '127.0.0.1'
SETTINGS = ['tickTime=2000', 'initLimit=10', 'syncLimit=5', 'admin.enableServer=false']
EPHEMERAL, SEQUENTIAL = 1, 2
ALL_PERMISSIONS, ALL_BUT_WRITE = 0b11111, 0b11101
ANY_VERSION = -1
WRITES = 50
STALL_SECONDS = 3
ATTEMPTS = 8
TIMEOUT_SECONDS = 120
STARTED = time.monotonic()


class Inconclusive(Exception):
    """The schedule cannot continue."""


class MissedTiming(Inconclusive):
    """A race prevented a precondition of the bug. Another attempt may succeed."""


def lost_writes(ensemble):
    """Returns whether the bug occurred, and the observations. At most two servers are unavailable at any time."""
    report('Step 1: server 5 leads. Server 4 is killed, and server 5 is paused.')
    ensemble.start(1, 2, 5)  # In a minimal quorum with equal logs, the highest id wins the election.
    ensemble.wait_for_leader(5)
    ensemble.start(3, 4)
    ensemble.wait_for_leader(5)
    first = Client(ensemble, 1)
    first.create('/data')
    idle = Client(ensemble, 1, timeout_ms=6000)
    idle.create('/idle', flags=EPHEMERAL)
    ensemble.write_to_all(first, '/step-1')
    ensemble.kill(4)
    ensemble.pause(5)

    report(f'Step 2: server 3 takes over after 10 s. Client A writes {WRITES} nodes and takes the lock.')
    ensemble.wait_for_leader(3)
    first.reconnect()
    for number in range(WRITES):
        first.create(f'/data/{number}')
    first.create('/lock', flags=EPHEMERAL)
    ensemble.wait('the idle session to expire', lambda: 'idle' not in first.children('/'))

    report('Step 3: server 5 resumes, logs the expiry of an idle session, and rejoins with a snapshot.')
    snapshots = ensemble.files(5, 'snapshot.*')
    ensemble.resume(5)
    ensemble.wait('server 5 to follow', lambda: ensemble.mode(5) == 'follower')
    if ensemble.files(5, 'snapshot.*') == snapshots:
        raise MissedTiming('server 5 stepped down before it logged the expiry, so it needed no snapshot')
    ensemble.write_to_all(first, '/step-3')

    report('Step 4: server 3 is killed, and server 5 leads again. Server 4 restarts and synchronizes with it.')
    ensemble.kill(3)
    ensemble.wait_for_leader(5)
    ensemble.start(4)
    ensemble.wait_for_leader(5)
    first.reconnect()
    for server in sorted(ensemble.active):
        reader = Client(ensemble, server)
        report(f'  Server {server} has {len(reader.children("/data"))} of {WRITES} acknowledged writes.')
        reader.close()
    ensemble.write_to_all(first, '/step-4')

    report('Step 5: server 5 is killed, and server 4 leads. Client B requests the lock.')
    ensemble.kill(5)
    ensemble.wait_for_leader(4)
    first.reconnect()
    second = Client(ensemble, 4)
    lost = WRITES - len(second.children('/data'))
    try:
        second.create('/lock', flags=EPHEMERAL)
    except FileExistsError:
        report('  The leader rejects the request, because the lock exists.')
    holders = 0
    for name, client in (('A', first), ('B', second)):
        client.create(f'/alive-{name}')  # The leader accepts writes only from live sessions.
        owner = client.owner('/lock')
        holders += owner == client.session
        report(f'  Client {name} has live session {client.session:#x} and sees lock owner {owner:#x}.')
    return lost > 0 or holders > 1, f'lost_writes={lost} lock_holders={holders}'


def failed_restart(ensemble):
    """Returns whether the bug occurred, and the observations."""
    report('Step 1: three servers start. Server 1 is killed, and the other two begin a new epoch.')
    ensemble.start(1, 2, 3)
    ensemble.wait_for_leader()
    client = Client(ensemble, 2)
    ensemble.write_to_all(client, '/data')
    ensemble.kill(1)
    ensemble.kill(3)
    ensemble.wait('server 2 to lose its quorum', lambda: ensemble.mode(2) is None)
    ensemble.start(3)
    ensemble.wait_for_leader()

    report('Step 2: a client writes 400 nodes of 50 kB.')  # Fewer than 500, so that the leader sends a DIFF.
    client.reconnect()
    for number in range(400):
        client.create(f'/data/{number}', bytes(50_000))

    report('Step 3: server 1 restarts. It is killed as soon as it has logged the first of these writes.')
    epoch_file = ensemble.data(1) / 'currentEpoch'
    epoch = epoch_file.read_text()
    ensemble.start(1)
    # The first record is complete once the second has begun.
    ensemble.wait('server 1 to log a write', lambda: ensemble.has_logged(1, '/data/1'), interval=0.002)
    ensemble.kill(1)
    if epoch_file.read_text() != epoch or ensemble.files(1, 'currentEpoch.tmp'):
        raise MissedTiming('server 1 stored the new epoch before it was killed')

    report('Step 4: server 1 restarts, up to three times.')
    for failures in range(3):
        if ensemble.can_start(1):
            return False, f'failed_starts={failures}'
        reasons = re.findall(r'The current epoch, .*', ensemble.output(1))
        if not reasons:
            raise Inconclusive(f'server 1 exited for an unknown reason:\n{ensemble.output(1)[-1000:]}')
        report(f'  Server 1 exits: {reasons[-1]}')

    report('Repair: server 1 starts without its version-2 directory and copies the data from the leader.')
    ensemble.data(1).rename(ensemble.data(1).with_name('version-2.broken'))
    ensemble.start(1)
    ensemble.wait_for_leader()
    return True, f'failed_starts=3 nodes_after_repair={len(Client(ensemble, 1).children("/data"))}'


def lock_deadlock(ensemble, should_sync=False):
    """Returns whether the bug occurred, and the observations. The client follows the lock recipe."""
    report('Step 1: five servers start. Three followers are paused, which delays every commit.')
    ensemble.start(1, 2, 3, 4, 5)
    ensemble.wait_for_leader()
    follower, *paused = [n for n in sorted(ensemble.active) if ensemble.mode(n) == 'follower']
    leader, = ensemble.active - {follower, *paused}
    client = Client(ensemble, leader)
    ensemble.write_to_all(client, '/lock')
    for server in paused:
        ensemble.pause(server)

    report('Step 2: the client sends its create to the leader, loses the connection and moves to the fourth follower.')
    client.send(Client.CREATE, create_request('/lock/client-', flags=EPHEMERAL | SEQUENTIAL))
    ensemble.wait('the leader to log the create', lambda: ensemble.has_logged(leader, '/lock/client-'))
    client.stream.close()
    client.server = follower
    client.reconnect()

    report(f'Step 3: the client looks for its node. The followers resume after {STALL_SECONDS} s.')
    timer = threading.Timer(STALL_SECONDS, lambda: [ensemble.resume(server) for server in paused])
    timer.daemon = True
    timer.start()
    found = client.children('/lock', should_sync)
    if not found:
        report('  The client finds no node, and repeats the create.')
        client.create('/lock/client-', flags=EPHEMERAL | SEQUENTIAL)
    timer.join()

    report('Step 4: the client lists the contenders. The lowest number holds the lock.')
    nodes = sorted(client.children('/lock'))
    if not nodes or any(client.owner(f'/lock/{node}') != client.session for node in nodes):
        raise Inconclusive(f'expected only nodes of session {client.session:#x}, but found {nodes}')
    outcome = f'waits for {nodes[0]}, which its own session owns' if len(nodes) > 1 else 'holds the lock'
    report(f'  The client uses {nodes[-1]} and {outcome}.')
    return len(nodes) > 1, f'nodes_found={len(found)} nodes_owned={len(nodes)}'


def stale_acl(ensemble):
    """Returns whether the bug occurred, and the observations."""
    report('Step 1: three servers start. The client may write to /revoked, but not to /granted.')
    ensemble.start(1, 2, 3)
    ensemble.wait_for_leader()
    followers = {n for n in ensemble.active if ensemble.mode(n) == 'follower'}
    leader, = ensemble.active - followers
    client = Client(ensemble, leader)
    client.create('/revoked')
    client.request(Client.CREATE, create_request('/granted', permissions=ALL_BUT_WRITE))

    report('Step 2: while the followers are paused, the client swaps the two ACLs and writes to both nodes.')
    for server in followers:
        ensemble.pause(server)
    client.send(Client.SET_ACL, set_acl_request('/revoked', ALL_BUT_WRITE))
    client.send(Client.SET_ACL, set_acl_request('/granted', ALL_PERMISSIONS))
    client.send(Client.SET_DATA, set_data_request('/revoked'))
    client.send(Client.SET_DATA, set_data_request('/granted'))
    # The leader checks requests in order, so it has checked both writes once it logs the marker.
    client.send(Client.CREATE, create_request('/marker'))
    ensemble.wait('the leader to log the marker', lambda: ensemble.has_logged(leader, '/marker'))
    for server in followers:
        ensemble.resume(server)
    *acl_results, revoked, granted, _ = [client.receive_result() for _ in range(5)]
    if acl_results != ['OK', 'OK']:
        raise Inconclusive(f'the two setACL requests returned {acl_results}')
    report(f'  setData returns {revoked} for /revoked and {granted} for /granted.')

    report('Step 3: the client repeats both writes, now that no request is pending.')
    client.send(Client.SET_DATA, set_data_request('/revoked'))
    client.send(Client.SET_DATA, set_data_request('/granted'))
    repeated = client.receive_result(), client.receive_result()
    report(f'  setData returns {repeated[0]} for /revoked and {repeated[1]} for /granted.')
    if repeated != ('NoAuth', 'OK'):
        raise Inconclusive('the new ACLs did not take effect')
    accepted, rejected = revoked == 'OK', granted == 'NoAuth'
    return accepted or rejected, f'wrongly_accepted={accepted:d} wrongly_rejected={rejected:d}'


def lost_events(ensemble):
    """Returns whether the bug occurred, and the observations. The client handles zxids as the Java client does."""
    report('Step 1: three servers start. The client has read /a and /b, and both change while it is disconnected.')
    ensemble.start(1, 2, 3)
    ensemble.wait_for_leader()
    client, writer = Client(ensemble, 1), Client(ensemble, 1)
    client.create('/a')
    client.create('/b')
    client.stream.close()
    for path in '/a', '/b':
        writer.request(Client.SET_DATA, set_data_request(path))

    report('Step 2: the client restores its watch on /a. The connection breaks before its second setWatches.')
    client.reconnect()
    events = client.restore_watch('/a')
    client.stream.close()

    report('Step 3: the client reconnects, and restores its watch on /b.')
    client.reconnect()
    events += client.restore_watch('/b')
    return events < 2, f'changes=2 events={events}'


class Ensemble:
    """The server processes and their files. Servers are numbered from 1."""

    def __init__(self, size, directory, class_path, settings):
        self.directory, self.class_path = directory, class_path
        self.processes = {}
        self.active = set()  # Servers that are neither killed nor paused.
        self.port_lock, self.base_port = reserve_ports()
        servers = range(1, size + 1)
        members = [f'server.{n}={HOST}:{self.base_port + 5 + n}:{self.base_port + 10 + n}' for n in servers]
        for server in servers:
            home = self.home(server)
            home.mkdir()
            own = [f'dataDir={home}', f'clientPortAddress={HOST}', f'clientPort={self.base_port + server}']
            (home / 'myid').write_text(f'{server}\n')
            (home / 'zoo.cfg').write_text('\n'.join(SETTINGS + settings + own + members) + '\n')

    def home(self, server):
        return self.directory / f'server-{server}'

    def data(self, server):
        return self.home(server) / 'version-2'

    def files(self, server, pattern):
        return sorted(self.data(server).glob(pattern))

    def output(self, server):
        """Returns the server's output without stack frames."""
        return re.sub(r'\n\t.*', '', (self.home(server) / 'output.log').read_text(errors='replace'))

    def command(self, server):
        return ['java', '-Xmx256m', *os.environ.get('JVMFLAGS', '').split(), '-cp', self.class_path,
                'org.apache.zookeeper.server.quorum.QuorumPeerMain', str(self.home(server) / 'zoo.cfg')]

    def spawn(self, server):
        with open(self.home(server) / 'output.log', 'a') as log, uninterrupted():
            self.processes[server] = subprocess.Popen(self.command(server), stdout=log, stderr=log)
        return self.processes[server]

    def start(self, *servers):
        for server in servers:
            self.spawn(server)
            self.active.add(server)

    def can_start(self, server):
        process = self.spawn(server)
        self.wait(f'server {server} to serve or exit', lambda: process.poll() is not None or self.mode(server))
        return process.poll() is None

    def kill(self, server):
        self.active.discard(server)
        self.processes[server].kill()
        self.processes[server].wait()

    def pause(self, server):
        self.active.discard(server)
        self.processes[server].send_signal(signal.SIGSTOP)

    def resume(self, server):
        self.active.add(server)
        self.processes[server].send_signal(signal.SIGCONT)

    def close(self):
        for server in self.processes:
            self.kill(server)
        self.port_lock.close()

    def connect(self, server, timeout=TIMEOUT_SECONDS):
        with socket.create_connection((HOST, self.base_port + server), timeout) as connection:
            return connection.makefile('rwb')

    def status(self, server, field):
        """Returns a field of the srvr command, or None if the server is not serving."""
        try:
            with self.connect(server, timeout=5) as stream:
                stream.write(b'srvr')
                stream.flush()
                match = re.search(field + r': ([\w.]+)', stream.read().decode())
        except OSError:
            return None
        return match and match[1]

    def mode(self, server):
        return self.status(server, 'Mode')

    def has_logged(self, server, path):
        """Returns whether the path occurs near the start of one of the server's transaction logs."""
        for file in self.files(server, 'log.*'):
            with open(file, 'rb') as log:
                if path.encode() in log.read(100_000):
                    return True
        return False

    def write_to_all(self, client, path):
        """Creates a node and waits until every active server has logged it, so that ids decide the next election."""
        client.create(path)
        self.wait(f'all servers to log {path}', lambda: all(self.has_logged(n, path) for n in self.active))

    def wait_for_leader(self, expected=None):
        """Waits until one active server leads and the others follow."""
        def find_leader():
            others = [n for n in self.active if self.mode(n) != 'follower']
            return len(others) == 1 and self.mode(others[0]) == 'leader' and others[0]

        leader = self.wait(f'servers {sorted(self.active)} to serve', find_leader)
        if expected not in (None, leader):
            raise MissedTiming(f'server {leader} was elected instead of server {expected}')

    def wait(self, description, condition, interval=0.25):
        """Returns the first true value of the condition."""
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while time.monotonic() < deadline:
            for server in self.active:
                if self.processes[server].poll() is not None:
                    raise Inconclusive(f'server {server} exited:\n{self.output(server)[-1000:]}')
            result = condition()
            if result:
                return result
            time.sleep(interval)
        raise Inconclusive(f'waited {TIMEOUT_SECONDS} s for {description}')


class Client:
    """A minimal ZooKeeper client that uses one server. It sends no pings, so only requests keep its session alive."""

    CREATE, EXISTS, SET_DATA, SET_ACL, GET_CHILDREN, SYNC, SET_WATCHES, CLOSE = 1, 3, 5, 7, 8, 9, 101, -11
    EVENT_XID = -1
    NO_AUTH, NODE_EXISTS = -102, -110

    def __init__(self, ensemble, server, timeout_ms=40_000):
        self.ensemble, self.server, self.timeout_ms = ensemble, server, timeout_ms
        self.session, self.password, self.xid, self.zxid = 0, bytes(16), 0, 0
        self.reconnect()

    def reconnect(self):
        """Opens the session, or resumes it after an election."""
        self.stream = self.ensemble.connect(self.server)
        self.write(struct.pack('>iqiq', 0, self.zxid, self.timeout_ms, self.session) + sized(self.password))
        timeout_ms, self.session, self.password = struct.unpack_from('>4xiq4x16s', self.receive())
        if timeout_ms == 0:
            raise MissedTiming(f'the session on server {self.server} expired')

    def create(self, path, data=b'', flags=0):
        self.request(self.CREATE, create_request(path, data, flags))

    def children(self, path, should_sync=True):
        names, rest = [], self.read(self.GET_CHILDREN, path, should_sync)[4:]
        while rest:
            end = 4 + int.from_bytes(rest[:4], 'big')
            names.append(rest[4:end].decode())
            rest = rest[end:]
        return names

    def owner(self, path):
        """Returns the ephemeralOwner field of the node's stat."""
        return struct.unpack_from('>44xq', self.read(self.EXISTS, path))[0]

    def restore_watch(self, path):
        """Restores one data watch, and adopts the zxid of the response. Returns the number of missed events."""
        self.send(self.SET_WATCHES, struct.pack('>qi', self.zxid, 1) + sized(path.encode()) + struct.pack('>ii', 0, 0))
        events = 0
        while (header := struct.unpack_from('>iq', self.receive()))[0] == self.EVENT_XID:
            events += 1
        self.zxid = header[1]
        return events

    def close(self):
        self.request(self.CLOSE, b'')
        self.stream.close()

    def read(self, opcode, path, should_sync=True):
        """By default, reads after a sync, so that replication lag cannot explain a missing write."""
        if should_sync:
            self.request(self.SYNC, sized(path.encode()))
        return self.request(opcode, sized(path.encode()) + b'\0')

    def request(self, opcode, body):
        self.send(opcode, body)
        reply = self.receive()
        self.zxid, error = struct.unpack_from('>4xqi', reply)
        if error == self.NODE_EXISTS:
            raise FileExistsError('the node exists')
        if error:
            raise Inconclusive(f'server {self.server} returned error {error} for opcode {opcode}')
        return reply[16:]

    def receive_result(self):
        """Returns 'OK' or 'NoAuth' for the oldest pending request."""
        self.zxid, error = struct.unpack_from('>4xqi', self.receive())
        if error not in (0, self.NO_AUTH):
            raise Inconclusive(f'server {self.server} returned error {error}')
        return 'NoAuth' if error else 'OK'

    def send(self, opcode, body):
        self.xid += 1
        self.write(struct.pack('>ii', self.xid, opcode) + body)

    def write(self, message):
        self.stream.write(sized(message))
        self.stream.flush()

    def receive(self):
        length = int.from_bytes(self.stream.read(4), 'big')
        if length == 0:
            raise ConnectionError(f'server {self.server} closed the connection')
        return self.stream.read(length)


def create_request(path, data=b'', flags=0, permissions=ALL_PERMISSIONS):
    return sized(path.encode()) + sized(data) + world_acl(permissions) + struct.pack('>i', flags)


def set_acl_request(path, permissions):
    return sized(path.encode()) + world_acl(permissions) + struct.pack('>i', ANY_VERSION)


def set_data_request(path):
    return sized(path.encode()) + sized(b'changed') + struct.pack('>i', ANY_VERSION)


def world_acl(permissions):
    return struct.pack('>ii', 1, permissions) + sized(b'world') + sized(b'anyone')


def sized(data):
    return struct.pack('>i', len(data)) + data


def report(text):
    print(f'{time.monotonic() - STARTED:3.0f} s  {text}', flush=True)


def reserve_ports():
    """Finds 16 free ports below the ephemeral range. A listener on the first port excludes concurrent runs."""
    for base in range(28_000, 32_000, 16):
        try:
            lock = socket.create_server((HOST, base))
            for port in range(base + 1, base + 16):
                socket.create_server((HOST, port)).close()
            return lock, base
        except OSError:
            continue
    raise Inconclusive('found no 16 consecutive free ports between 28000 and 32000')


def class_path_of(location):
    """Returns the class path for a directory or class path, or None if it contains no jars."""
    if os.path.isfile(f'{location}/classpath'):
        return Path(location, 'classpath').read_text().strip()
    if os.path.isdir(location):
        return f'{location}/conf:{location}/lib/*' if any(Path(location).glob('lib/zookeeper*.jar')) else None
    jars = [entry.rstrip('*') for entry in location.split(':') if entry.endswith(('.jar', '*'))]
    return location if any(map(os.path.exists, jars)) else None


BUGS = {
    'lost-writes': (lost_writes, 5),
    'failed-restart': (failed_restart, 3),
    'lock-deadlock': (lock_deadlock, 5),
    'stale-acl': (stale_acl, 3),
    'lost-events': (lost_events, 3),
}


def parse_arguments():
    installed = Path(__file__).resolve().parent.parent.parent / 'dist/zookeeper'
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('bug', choices=BUGS, help='the bug to reproduce')
    parser.add_argument('--zookeeper', metavar='PATH', default=os.environ.get('ZK_CLASSPATH') or str(installed),
                        help='an unpacked binary release or a class path (default: $ZK_CLASSPATH, or dist/zookeeper)')
    parser.add_argument('--set', metavar='KEY=VALUE', action='append', default=[],
                        help='add a line to every zoo.cfg, such as snapshotSizeFactor=-1')
    parser.add_argument('--sync', action='store_true', help='in lock-deadlock, send sync before the lookup')
    parser.add_argument('--keep', action='store_true', help="keep the servers' data and output")
    arguments = parser.parse_args()
    arguments.class_path = class_path_of(arguments.zookeeper)
    if arguments.class_path is None:
        parser.error(f'found no ZooKeeper in {arguments.zookeeper}. Unpack a binary release from '
                     'https://zookeeper.apache.org and pass its directory with --zookeeper.')
    if not all('=' in setting for setting in arguments.set):
        parser.error('--set needs KEY=VALUE, such as snapshotSizeFactor=-1')
    if arguments.sync and arguments.bug != 'lock-deadlock':
        parser.error('--sync applies only to lock-deadlock')
    if shutil.which('java') is None:
        parser.error('java is not on the PATH. Install a Java runtime.')
    return arguments


def run_once(arguments):
    schedule, size = BUGS[arguments.bug]
    directory = Path(tempfile.mkdtemp(prefix='zookeeper-bug-'))
    ensemble = Ensemble(size, directory, arguments.class_path, arguments.set)
    try:
        occurred, observations = schedule(ensemble, should_sync=True) if arguments.sync else schedule(ensemble)
        release = ensemble.status(2, 'version')
        print(f'{"Reproduced" if occurred else "Not reproduced"} on ZooKeeper {release}: {observations}')
        return 1 if occurred else 0
    finally:
        with uninterrupted():
            ensemble.close()
            if arguments.keep:
                print(f'Data and output are in {directory}')
            else:
                shutil.rmtree(directory)


def on_stop_signal(action):
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda received, _frame: action(128 + received))


@contextmanager
def uninterrupted():
    """Defers Ctrl-C until the end of the block, so that no server is left running."""
    exit_codes = []
    on_stop_signal(exit_codes.append)
    yield
    on_stop_signal(sys.exit)
    if exit_codes:
        sys.exit(exit_codes[0])


def main():
    arguments = parse_arguments()
    on_stop_signal(sys.exit)
    for attempt in range(1, ATTEMPTS + 1):
        try:
            return run_once(arguments)
        except (MissedTiming, ConnectionError) as error:
            report(f'Attempt {attempt} of {ATTEMPTS} did not complete: {error}.')
        except Inconclusive as error:
            print(f'error: {error}', file=sys.stderr)
            break
        except Exception:  # Python would exit with 1, which means that the bug occurred.
            traceback.print_exc()
            break
    print("Inconclusive. Use --keep to inspect the servers' output.", file=sys.stderr)
    return 4


if __name__ == '__main__':
    sys.exit(main())
