// node examples/lights/prepare.ts <folder> <node>…: writes each node's images.
import { prepareFromCommandLine } from '../prepared.ts'
import { prepare } from './frames.ts'

await prepareFromCommandLine(prepare)
