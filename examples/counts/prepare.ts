// node examples/counts/prepare.ts <folder> <node>…: writes the log of each node.
import { prepareFromCommandLine } from '../prepared.ts'
import { prepare } from './log.ts'

await prepareFromCommandLine(prepare)
