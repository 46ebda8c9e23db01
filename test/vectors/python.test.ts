import { testCheckers } from './checkers.js'

testCheckers('python3', 'py')
