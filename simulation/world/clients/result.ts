/** Converts responses to results of the sequential model, which uses error names and omits timestamps. */
import { errorCode, errorNameOf } from '../../../src/service/error.js'
import type { Request } from '../../../src/service/request.js'
import type { MultiReadResult, MultiResult, Reply, ResponseBody } from '../../../src/service/response.js'
import type { Stat } from '../../../src/service/stat.js'
import type { NodeStat, Result } from '../../../model/sequential/result.js'
import type { Operation } from '../../../model/sequential/service.js'

/** Returns the stat without its timestamps, which the model does not predict. */
const statOf = (stat: Stat): NodeStat => ({
  version: stat.version,
  cversion: stat.cversion,
  aversion: stat.aversion,
  czxid: stat.czxid,
  mzxid: stat.mzxid,
  pzxid: stat.pzxid,
  ephemeralOwner: stat.ephemeralOwner,
  dataLength: stat.dataLength,
  childCount: stat.childCount,
})

/** Converts a response to a result of the sequential model. */
export const resultOf = (reply: Reply): Result =>
  reply.error === errorCode.OK ? resultOfBody(reply.body) : { error: errorNameOf(reply.error) }

/** Converts the body of a successful response. Lists of names are sorted, because their order is unspecified. */
const resultOfBody = (body: ResponseBody | undefined): Result => {
  switch (body?.op) {
    case undefined:
    case 'sync':
    case 'addWatch':
    case 'whoAmI':
    case 'sasl':
      return { error: 'OK' }
    case 'getACL':
      return { error: 'OK', acl: body.acl, stat: statOf(body.stat) }
    case 'getAllChildrenNumber':
      return { error: 'OK', count: body.count }
    case 'getEphemerals':
      return { error: 'OK', children: [...body.paths].sort() }
    case 'multiRead':
      return { error: 'OK', results: body.results.map(resultOfMultiReadPart) }
    case 'create':
      return { error: 'OK', path: body.path }
    case 'create2':
      return { error: 'OK', path: body.path, stat: statOf(body.stat) }
    case 'setData':
    case 'exists':
      return { error: 'OK', stat: statOf(body.stat) }
    case 'getData':
    case 'reconfig':
      return { error: 'OK', data: body.data, stat: statOf(body.stat) }
    case 'getChildren':
      return { error: 'OK', children: [...body.children].sort() }
    case 'getChildren2':
      return { error: 'OK', children: [...body.children].sort(), stat: statOf(body.stat) }
    case 'multi':
      return { error: 'OK', results: body.results.map(resultOfMultiPart) }
  }
}

const resultOfMultiPart = (part: MultiResult): Result => {
  switch (part.op) {
    case 'create':
      return { error: 'OK', path: part.path }
    case 'create2':
      return { error: 'OK', path: part.path, stat: statOf(part.stat) }
    case 'delete':
    case 'check':
      return { error: 'OK' }
    case 'setData':
      return { error: 'OK', stat: statOf(part.stat) }
    case 'error':
      return { error: errorNameOf(part.error) }
  }
}

const resultOfMultiReadPart = (part: MultiReadResult): Result =>
  part.op === 'error' ? { error: errorNameOf(part.error) } : resultOfBody(part)

/** Returns the model operation for a request, or undefined if the request neither reads nor changes the model. */
export const operationOf = (request: Request): Operation | undefined => {
  switch (request.op) {
    case 'sync':
    case 'ping':
    case 'setWatches':
    case 'setWatches2':
    case 'addWatch':
    case 'checkWatches':
    case 'removeWatches':
    case 'auth':
    case 'sasl':
    case 'whoAmI':
    case 'malformed':
    case 'unimplemented':
      return undefined
    default:
      return request
  }
}
