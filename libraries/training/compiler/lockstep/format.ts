/*
 * A lockstep step splits batches that have BatchNormalization across threads. It is appended to the unsharded training
 * graph as two protobuf fields that ONNX does not define. Older pods skip those fields and run the unsharded graph.
 */
import { BinaryReader, BinaryWriter, WireType } from '@bufbuild/protobuf/wire'
import * as z from 'zod'

import { ModelError } from '../../errors.ts'
import { type ElementType, TENSOR_ARRAYS } from '../../graph/graph.ts'

const PLAN_FIELD = 10_000
const GRAPH_FIELD = 10_001

const name = z.string().min(1)
const size = z.int().min(0)
const shape = z.array(size)
const type = z.enum(Object.keys(TENSOR_ARRAYS) as [ElementType, ...ElementType[]])
/** Pairs of a slot and the value that a stage reads from it or writes to it. */
const Bindings = z.array(z.tuple([name, name]))

const LockstepPlan = z.strictObject({
  version: z.literal(1),
  shards: z.int().min(2),
  /** These replace `training.loss` and each parameter's `output` in the graph descriptor. */
  loss: name,
  outputs: z.array(name),
  /** Graph input [], int32: the index of the stage to run. */
  selector: name,
  /** The other graph inputs. They are vectors of any length, and are empty in stages that do not use them. */
  slots: z.array(z.strictObject({ name, type })),
  stages: z.array(z.strictObject({ inputs: Bindings, outputs: Bindings })).min(1),
  /** Values that a shard keeps between stages, with their byte offsets in its workspace. */
  kept: z.array(z.strictObject({ name, type, shape, offset: size })),
  workspaceBytes: size,
  /** Each shard writes `sent`. Later stages read `gathered`: the values of all shards, joined along axis 0. */
  exchanges: z.array(z.strictObject({ sent: name, gathered: name, shape })),
})
export type LockstepPlan = z.infer<typeof LockstepPlan>

export interface Lockstep {
  plan: LockstepPlan
  /** An ONNX file that runs one stage of one shard per call. */
  graph: Uint8Array
}

export function appendLockstep(file: Uint8Array, lockstep: Lockstep | undefined): Uint8Array {
  if (!lockstep) return file
  const writer = new BinaryWriter()
  writer.tag(PLAN_FIELD, WireType.LengthDelimited).string(JSON.stringify(lockstep.plan))
  writer.tag(GRAPH_FIELD, WireType.LengthDelimited).bytes(lockstep.graph)
  return Buffer.concat([file, writer.finish()])
}

/** Returns undefined if the file has no lockstep step, or one of a newer version. The unsharded graph then trains. */
export function readLockstep(file: Uint8Array): Lockstep | undefined {
  const fields = new Map<number, Uint8Array>()
  const reader = new BinaryReader(file)
  while (reader.pos < reader.len) {
    const [field, wireType] = reader.tag()
    if (field >= PLAN_FIELD && wireType === WireType.LengthDelimited) fields.set(field, reader.bytes())
    else reader.skip(wireType, field)
  }
  const text = fields.get(PLAN_FIELD)
  const graph = fields.get(GRAPH_FIELD)
  if (!text || !graph) return undefined
  const value: unknown = JSON.parse(new TextDecoder().decode(text))
  if (z.object({ version: z.int().min(2) }).safeParse(value).success) return undefined
  const result = LockstepPlan.safeParse(value)
  if (!result.success) throw new ModelError(`lockstep plan: ${z.prettifyError(result.error)}`)
  return { plan: result.data, graph }
}
