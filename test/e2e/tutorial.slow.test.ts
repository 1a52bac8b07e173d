import { TUTORIAL, testTutorial } from './support/tutorial.ts'

testTutorial(TUTORIAL)
