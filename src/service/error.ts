/** ZooKeeper's error names and their numeric codes. */
export const errorCode = {
  OK: 0,
  SYSTEMERROR: -1,
  RUNTIMEINCONSISTENCY: -2,
  DATAINCONSISTENCY: -3,
  CONNECTIONLOSS: -4,
  MARSHALLINGERROR: -5,
  UNIMPLEMENTED: -6,
  OPERATIONTIMEOUT: -7,
  BADARGUMENTS: -8,
  UNKNOWNSESSION: -12,
  NEWCONFIGNOQUORUM: -13,
  RECONFIGINPROGRESS: -14,
  APIERROR: -100,
  NONODE: -101,
  NOAUTH: -102,
  BADVERSION: -103,
  NOCHILDRENFOREPHEMERALS: -108,
  NODEEXISTS: -110,
  NOTEMPTY: -111,
  SESSIONEXPIRED: -112,
  INVALIDCALLBACK: -113,
  INVALIDACL: -114,
  AUTHFAILED: -115,
  SESSIONMOVED: -118,
  NOTREADONLY: -119,
  EPHEMERALONLOCALSESSION: -120,
  NOWATCHER: -121,
  REQUESTTIMEOUT: -122,
  RECONFIGDISABLED: -123,
  SESSIONCLOSEDREQUIRESASLAUTH: -124,
  QUOTAEXCEEDED: -125,
  THROTTLEDOP: -127,
} as const

/**
 * The name of a `KeeperException.Code` in ZooKeeper's Java client, such as `NONODE`. `OK` means success.
 *
 * @useDeclaredType
 */
export type ErrorName = keyof typeof errorCode
export type ErrorCode = (typeof errorCode)[ErrorName]

const known: ReadonlyMap<number, ErrorCode> = new Map(Object.values(errorCode).map((code) => [code, code]))

/** Converts a number to an error code. Unknown numbers become SYSTEMERROR, because the Java client throws on them. */
export const errorCodeOf = (code: number): ErrorCode => known.get(code) ?? errorCode.SYSTEMERROR

const names: ReadonlyMap<ErrorCode, ErrorName> = new Map(
  (Object.keys(errorCode) as ErrorName[]).map((name) => [errorCode[name], name]), // The keys of `errorCode` are the error names.
)

/** Returns ZooKeeper's name for an error code, such as `NONODE`. */
export const errorNameOf = (code: ErrorCode): ErrorName => names.get(code) ?? 'SYSTEMERROR'
