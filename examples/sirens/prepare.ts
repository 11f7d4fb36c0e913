// node examples/sirens/prepare.ts <folder> <node>…: writes each node's recordings.
import { prepareFromCommandLine } from '../prepared.ts'
import { prepare } from './clips.ts'

await prepareFromCommandLine(prepare)
