import { testCheckers } from '../vectors/checkers.js'

testCheckers('python3', 'py')
