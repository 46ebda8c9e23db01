import { testStepChecker } from './step-checker.js'

testStepChecker('python3', 'py')
