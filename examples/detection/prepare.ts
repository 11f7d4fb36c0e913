// node examples/detection/prepare.ts <folder> <node>…: writes each node's images and boxes.
import { prepareFromCommandLine } from '../prepared.ts'
import { prepare } from './scenes.ts'

await prepareFromCommandLine(prepare)
