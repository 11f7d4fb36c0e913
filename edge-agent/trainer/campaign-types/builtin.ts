// Training and Evaluation with the built-in engine. An Evaluation differs only in that it holds out all samples.
import { OnnxTrainer } from '../onnx/onnx-trainer.ts'
import type { NodeType } from './node-type.ts'

export const runGraphs: NodeType = (context) => new OnnxTrainer(context)
