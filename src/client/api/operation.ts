/** Builds write requests, for use alone or in a multi. */
import type { CreateOperation, MultiOperation } from '../../service/request.js'
import type { CreateOptions, Data } from '../requests.js'
import { bytesOf, createRequest, createRules } from '../requests.js'
import { anything, checkArguments, optionsOf } from '../validation.js'
import type { JsonWritable } from './json.js'
import { withJson } from './json.js'

/** Create options are validated here, because `multi` sees only the resulting request. */
const CREATE = { path: anything, data: anything, options: optionsOf(createRules) }

/** `multi` validates the fields of a request, but cannot see a surplus argument. */
const SET = { path: anything, data: anything, version: anything }
const VERSIONED = { path: anything, version: anything }

/** Builds the operations for {@link Client.multi}. A `version` of −1, the default, matches any version. */
export const operation = {
  /** Creates a node, like {@link Client.create}. Throws BADARGUMENTS if the options are invalid. */
  create: (...values: [path: string, data?: Data, options?: CreateOptions]): CreateOperation & JsonWritable => {
    checkArguments('operation.create', CREATE, values)
    const [path, data, options] = values
    // `ttlMs` is a bigint.
    return withJson(createRequest(path, data, options))
  },
  /** Replaces a node's data, like {@link Client.set}. */
  set: (...values: [path: string, data: Data, version?: number]) => {
    checkArguments('operation.set', SET, values)
    const [path, data, version = -1] = values
    return { op: 'setData', path, data: bytesOf(data), version }
  },
  /** Deletes a node without children, like {@link Client.delete}. */
  delete: (...values: [path: string, version?: number]) => {
    checkArguments('operation.delete', VERSIONED, values)
    const [path, version = -1] = values
    return { op: 'delete', path, version }
  },
  /** Fails the multi unless the node exists with this version. Changes nothing. */
  check: (...values: [path: string, version?: number]) => {
    checkArguments('operation.check', VERSIONED, values)
    const [path, version = -1] = values
    return { op: 'check', path, version }
  },
} as const satisfies Readonly<Record<string, (...values: never[]) => MultiOperation>>
