import { readFile } from 'node:fs/promises'

import { describe, expect, it } from 'vitest'

import { GraphBuilder } from '#training/graph/builder.ts'
import { int } from '#training/graph/graph.ts'
import { InferenceSession, Tensor } from '#training/onnx/onnx-runtime.ts'
import { prune } from '#training/graph/prune.ts'
import { COMPILED_OPSET, writeModel } from '#training/onnx/write.ts'

import { redactGraphError, redactError, describeDataFreeError } from './redact-errors.ts'

/** TensorProto.DataType.INT64. */
const INT64 = 7

async function catchError(run: () => unknown): Promise<Error> {
  try {
    await run()
  } catch (error) {
    return error as Error
  }
  throw new Error('nothing was thrown')
}

describe('error redaction', () => {
  it('reduces a system error to its code and description, without the path', async () => {
    const error = await catchError(async () => await readFile('/none/secret.csv'))
    expect(error.message).toContain('secret')
    for (const describeCause of [redactError, describeDataFreeError])
      expect(describeCause(error)).toBe('ENOENT: no such file or directory')
  })

  it('reduces any other error to its type and location, without the message', async () => {
    const error = await catchError(() => JSON.parse('secret\n    at secret') as unknown)
    expect(error.message).toContain('secret')
    expect(redactError(error)).toMatch(/^SyntaxError at JSON\.parse/)
    expect(redactError(error)).not.toContain('secret')
    expect(redactError('secret')).toBe('an error without a description')
  })

  it("keeps the operator's name but removes sample values from an ONNX Runtime error", async () => {
    const builder = new GraphBuilder([])
    const tokens = builder.add('Cast', [builder.input('x', [2])], { to: int(INT64) })
    const table = builder.constant({ type: 'float32', shape: [3], data: Float32Array.of(1, 2, 3) })
    const embedded = builder.add('Gather', [table, tokens], {}, 'embed12')
    const graph = prune(builder, [{ name: embedded, type: 'float32', shape: [2] }])
    const session = await InferenceSession.create(writeModel(graph, 'test', COMPILED_OPSET), {
      logSeverityLevel: 4,
    })
    const x = new Tensor('float32', [1, 7_319_046], [2])
    const error = await catchError(async () => await session.run({ x }))
    await session.release()
    expect(error.message).toContain('7319046')
    expect(redactGraphError(error)).toContain("running Gather node. Name:'embed12'")
    expect(redactGraphError(error)).toContain('must be within the inclusive range […,…]')
    expect(redactGraphError(error)).not.toContain('7319046')
  })
})
