"""Replaces itself with a program that has the restrictions of a systemd unit. See unit.ts, which supplies the options.

Usage: unit.py OPTIONS_AS_JSON PROGRAM [ARGUMENT...]
"""
import ctypes
import errno
import json
import os
import resource
import signal
import socket
import subprocess
import sys
from pathlib import Path

options = json.loads(sys.argv[1])
USER = options['user']

# --- The unit

# These settings concern the life cycle, or forbid operations that need a capability or that Node never uses.
IGNORED = '''
    Type NotifyAccess ExecStart ExecStopPost TimeoutStartSec TimeoutStopSec Restart RestartSec RestartPreventExitStatus
    ProtectClock ProtectControlGroups ProtectHostname ProtectKernelLogs ProtectKernelModules ProtectKernelTunables
    LockPersonality RemoveIPC RestrictRealtime RestrictSUIDSGID OOMScoreAdjust Nice
'''.split()

# This program reads the values of these settings.
VARIABLE = '''
    StateDirectory StateDirectoryMode ReadWritePaths ProtectProc ProcSubset LimitNOFILE UMask
    RestrictAddressFamilies SystemCallFilter SystemCallErrorNumber Environment
'''.split()

# This program implements only one value of these settings.
FIXED = '''
    User=zab Group=zab ProtectSystem=strict ProtectHome=yes PrivateTmp=yes PrivateDevices=yes PrivateUsers=yes
    PrivateMounts=yes NoNewPrivileges=yes CapabilityBoundingSet= AmbientCapabilities= RestrictNamespaces=yes
    SystemCallArchitectures=native PrivateNetwork=yes
'''.split()


def read_settings(text):
    """Returns the values of each key in the [Service] sections. As in systemd, an empty value resets the list."""
    settings, section = {}, None
    for line in text.splitlines():
        if line.startswith('['):
            section = line
        elif section == '[Service]' and line and not line.startswith('#'):
            key, value = line.split('=', 1)
            if key not in IGNORED + VARIABLE and line not in FIXED:
                sys.exit(f'{__file__} cannot imitate {line}. Implement the setting, or add it to IGNORED.')
            settings[key] = settings.get(key, []) + [value] if value else []
    return settings


settings = read_settings(options['unit'])


def last(key):
    return settings[key][-1]


def words(key):
    return ' '.join(settings.get(key, [])).split()


def allowed_calls():
    """Evaluates SystemCallFilter, with the groups of the installed systemd."""
    listing = subprocess.run(['systemd-analyze', 'syscall-filter'], capture_output=True, text=True, check=True).stdout
    groups = {}
    for line in listing.splitlines():
        if line.startswith('@'):
            members = groups[line] = []
        elif line.strip() and '#' not in line:
            members.append(line.strip())

    def expand(names):
        return {call for name in names for call in (expand(groups[name]) if name.startswith('@') else [name])}

    allowed = expand(['@default'])
    for value in settings['SystemCallFilter']:
        named = expand(value.lstrip('~').split())
        allowed = allowed - named if value.startswith('~') else allowed | named
    return allowed


# --- The file system

libc = ctypes.CDLL(None, use_errno=True)
CLONE_NEWNS, CLONE_NEWUSER, CLONE_NEWNET = 0x20000, 0x10000000, 0x40000000
MS_BIND, MS_REC, MS_SLAVE = 0x1000, 0x4000, 0x80000
SYS_MOUNT_SETATTR, AT_FDCWD, AT_RECURSIVE, MOUNT_ATTR_RDONLY = 442, -100, 0x8000, 1

HOMES = ['/home', '/root', '/run/user']
TEMPORARY = ['/tmp', '/var/tmp']
DEVICES = ['/dev/null', '/dev/zero', '/dev/full', '/dev/random', '/dev/urandom']


def check(result, what):
    if result != 0:
        sys.exit(f'{__file__}: {what}: {os.strerror(ctypes.get_errno())}')


def mount(source, target, kind='', flags=0, data=''):
    result = libc.mount(source.encode(), bytes(Path(target)), kind.encode(), ctypes.c_ulong(flags), data.encode())
    check(result, f'mount {target}')


def set_read_only(target, is_read_only):
    attributes = (ctypes.c_uint64 * 4)(*([MOUNT_ATTR_RDONLY, 0] if is_read_only else [0, MOUNT_ATTR_RDONLY]))
    size = ctypes.c_size_t(ctypes.sizeof(attributes))
    result = libc.syscall(SYS_MOUNT_SETATTR, AT_FDCWD, target.encode(), AT_RECURSIVE, attributes, size)
    check(result, f'mount_setattr {target}')


def hold(path):
    """Returns a path that still reaches this file after a mount has hidden it."""
    return f'/proc/self/fd/{os.open(path, os.O_PATH)}'


def bind(source, target):
    """Mounts `source` at `target`. The caller ensures that a missing `target` is in a tmpfs of this namespace."""
    if os.path.isdir(source):
        os.makedirs(target, exist_ok=True)
    elif not os.path.exists(target):
        Path(target).touch()
    mount(source, target, flags=MS_BIND | MS_REC)


def hide(directory, mode='755'):
    mount('tmpfs', directory, 'tmpfs', data=f'mode={mode}')


def mirror(directory, omitted):
    """Replaces a directory with a tmpfs that shows the same entries, so that new mount points leave no trace."""
    original = hold(directory)
    hide(directory)
    for entry in os.scandir(original):
        target = os.path.join(directory, entry.name)
        if target in omitted:
            continue
        if entry.is_symlink():
            os.symlink(os.readlink(entry.path), target)
        else:
            bind(entry.path, target)


def prepare_state_directory(directory):
    if os.stat(directory).st_uid != USER:
        subprocess.run(['chown', '-R', f'{USER}:{USER}', directory], check=True)
    os.chmod(directory, int(last('StateDirectoryMode'), 8))


def restrict_files():
    check(libc.unshare(CLONE_NEWNS), 'create a mount namespace')
    mount('', '/', flags=MS_SLAVE | MS_REC)
    os.umask(0o022)
    mounts = options['mounts']
    sources = {target: hold(source) for target, source in mounts.items() if source is not None}
    hidden = [directory for directory in HOMES + TEMPORARY + ['/dev'] if os.path.isdir(directory)]
    kept = [path for path in options['programs'] + DEVICES if any(map(Path(path).is_relative_to, hidden))]
    sources |= {path: hold(path) for path in kept}

    for directory in {os.path.dirname(target) for target in mounts}:
        mirror(directory, omitted=mounts)
    for directory in hidden:
        hide(directory, '1777' if directory in TEMPORARY else '755')
    for target in sorted(sources):
        bind(sources[target], target)

    state = '/var/lib/' + last('StateDirectory')
    prepare_state_directory(state)
    # A leading hyphen marks a path that may be absent.
    writable = [state] + [
        path.lstrip('-') for path in words('ReadWritePaths') if not path.startswith('-') or os.path.exists(path[1:])
    ]
    set_read_only('/', True)
    for path in writable:
        # The program gets no write access to a directory of the real machine.
        if path in sources:
            set_read_only(path, False)
        elif not os.path.exists(path):
            sys.exit(f'{__file__}: {path} in ReadWritePaths does not exist')
    for path in TEMPORARY:
        set_read_only(path, False)
    for path in kept:
        set_read_only(path, True)
    mount('proc', '/proc', 'proc', data=f'hidepid={last("ProtectProc")},subset={last("ProcSubset")}')
    os.chdir('/')
    os.umask(int(last('UMask'), 8))


# --- The user

PR_CAPBSET_DROP = 24


def enter_user_namespace():
    """Maps only root and the user. A process outside the namespace must write such a map, so a child does."""
    entered, announce = os.pipe()
    child = os.fork()
    if child == 0:
        os.close(announce)
        os.read(entered, 1)
        for name in ['uid_map', 'gid_map']:
            Path(f'/proc/{os.getppid()}/{name}').write_text(f'0 0 1\n{USER} {USER} 1\n')
        os._exit(0)
    check(libc.unshare(CLONE_NEWUSER), 'create a user namespace')
    os.close(announce)
    os.waitpid(child, 0)


def drop_privileges():
    _, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    descriptors = min(hard, int(last('LimitNOFILE')))
    resource.setrlimit(resource.RLIMIT_NOFILE, (descriptors, descriptors))
    os.setgroups([])
    enter_user_namespace()
    # The call fails for the numbers beyond the kernel's last capability.
    for capability in range(64):
        libc.prctl(PR_CAPBSET_DROP, ctypes.c_ulong(capability))
    os.setresgid(USER, USER, USER)
    os.setresuid(USER, USER, USER)


# --- System calls

seccomp = ctypes.CDLL('libseccomp.so.2')
seccomp.seccomp_init.restype = ctypes.c_void_p
ALLOW, FAIL_WITH, KILL_PROCESS = 0x7FFF0000, 0x50000, 0x80000000
SCMP_CMP_EQ = 4
ADDRESS_FAMILIES = 64

# V8 tries memory protection keys at startup, and works without them.
OPTIONAL_CALLS = {'pkey_alloc'}


class Comparison(ctypes.Structure):
    _fields_ = [('index', ctypes.c_uint), ('op', ctypes.c_int), ('value', ctypes.c_uint64), ('_', ctypes.c_uint64)]


def load_filter(default, rules):
    """A rule is an action, a call, and optionally its first argument. Loading also sets NoNewPrivileges."""
    context = ctypes.c_void_p(seccomp.seccomp_init(ctypes.c_uint32(default)))
    for action, name, *values in rules:
        number = seccomp.seccomp_syscall_resolve_name(name.encode())
        comparisons = (Comparison * len(values))(*(Comparison(0, SCMP_CMP_EQ, value) for value in values))
        # A negative number means that this architecture or this libseccomp lacks the call.
        if number >= 0 and seccomp.seccomp_rule_add_array(context, action, number, len(values), comparisons) != 0:
            sys.exit(f'{__file__}: cannot add a rule for {name}')
    if seccomp.seccomp_load(context) != 0:
        sys.exit(f'{__file__}: cannot load the system call filter')


def restrict_calls(allowed):
    families = {getattr(socket, name) for name in words('RestrictAddressFamilies')}
    sockets = [(FAIL_WITH | errno.EAFNOSUPPORT, 'socket', each) for each in set(range(ADDRESS_FAMILIES)) - families]
    namespaces = [(FAIL_WITH | errno.EPERM, 'unshare'), (FAIL_WITH | errno.EPERM, 'setns')]
    # A filter cannot read the flags of clone3, so RestrictNamespaces makes the C library fall back to clone.
    load_filter(ALLOW, sockets + namespaces + [(FAIL_WITH | errno.ENOSYS, 'clone3')])

    deny = FAIL_WITH | getattr(errno, last('SystemCallErrorNumber'))
    rules = [(ALLOW, name) for name in allowed]
    if options['isStrict']:
        load_filter(KILL_PROCESS, rules + [(deny, name) for name in OPTIONAL_CALLS - allowed])
    else:
        load_filter(deny, rules)


calls = allowed_calls()
restrict_files()
if 'PrivateNetwork' in settings:
    check(libc.unshare(CLONE_NEWNET), 'create a network namespace')
drop_privileges()
# Python ignores these signals, and the program would inherit that.
for ignored in [signal.SIGPIPE, signal.SIGXFSZ]:
    signal.signal(ignored, signal.SIG_DFL)
environment = {name: value for name, value in os.environ.items() if name == 'PATH' or name.startswith('ZAB_')}
environment |= dict(assignment.split('=', 1) for assignment in words('Environment'))
restrict_calls(calls)
os.execvpe(sys.argv[2], sys.argv[2:], environment)
