// Tests that an error which the program does not handle fails its run. Vitest fails if such an error reaches it instead.
import { it } from 'vitest'
import * as testing from '../../../simulation/testing/index.js'
import { registerCaught } from './uncaught-cases.js'

registerCaught(it, testing)
