// node examples/machines/prepare.ts <folder> <node>…: writes each node's log.
import { prepareFromCommandLine } from '../prepared.ts'
import { prepare } from './logs.ts'

await prepareFromCommandLine(prepare)
