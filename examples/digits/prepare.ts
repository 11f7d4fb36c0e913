// node examples/digits/prepare.ts <folder> <node>…: writes each node's samples.
import { prepareFromCommandLine } from '../prepared.ts'
import { prepare } from './samples.ts'

await prepareFromCommandLine(prepare)
