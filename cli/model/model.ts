import { writeFile } from 'node:fs/promises'

import { compileInto, type CompileFlags } from './compile.ts'
import { readModel } from '#training/index.ts'
import { withAttachedLoss, withNamedLossDetached } from '#training/onnx/transforms/detached-loss.ts'
import { foldShapeConditions } from '#training/onnx/transforms/fold-conditions.ts'
import { withFixedSizes } from '#training/onnx/transforms/fixed-sizes.ts'
import { assertReadable } from '#training/compiler/frontend/unsupported.ts'
import { lowerLinearOperators } from '#training/onnx/transforms/linear-operators.ts'
import { removeUnusedInputs } from '#training/onnx/transforms/unused-inputs.ts'
import { withOutputTypes } from '#training/onnx/output-types.ts'
import { withFileErrors } from '#util/files/bounded.ts'
import { isSafetensors } from '#util/safetensors/header.ts'
import { readRecord } from '#training/tflite/quantized/record.ts'
import { describeQuantizedForm } from '#federation/artifact/tflite-form.ts'
import { sanitize } from '#insights/sanitize.ts'
import { inspectModel, type InspectOptions } from './inspect.ts'
import { formatTensors, inspectTensors } from './inspect-tensors.ts'
import { readAnyModelBytes, readModelBytes, readModelFile } from './read-model.ts'
import { formatInspection, formatReport } from './format.ts'

export interface InspectFlags extends InspectOptions {
  readonly container?: true
  readonly json?: true
}

const print = (value: unknown, text: string, json: true | undefined): boolean =>
  process.stdout.write(json ? `${JSON.stringify(value, undefined, 2)}\n` : text)

export async function inspectFile(file: string, flags: InspectFlags): Promise<void> {
  const bytes = await readAnyModelBytes(file)
  if (flags.container || isSafetensors(bytes)) {
    const tensors = inspectTensors(bytes, flags)
    print(tensors, formatTensors(tensors), flags.json)
    if (!tensors.trainable) process.exitCode = 1
    return
  }
  const inspection = await inspectModel(readModel(bytes), flags)
  const lines = describeQuantizedForm(bytes, file).map((line) => `${sanitize(line)}\n`)
  print(
    { ...inspection, quantization: readRecord(bytes) },
    lines.join('') + formatInspection(inspection),
    flags.json,
  )
  if (!inspection.trainable) process.exitCode = 1
}

export async function compileFile(file: string, flags: CompileFlags): Promise<void> {
  const report = await compileInto(flags.out, await readModelFile(file), flags)
  print(report, `${formatReport(report)}\nwritten to ${flags.out}\n`, flags.json)
}

export interface PackFlags {
  readonly out: string
  readonly size?: string[]
  readonly lossOutput?: string
  readonly labels?: string[]
}

export async function packFile(
  file: string,
  { out, size = [], lossOutput, labels }: PackFlags,
): Promise<void> {
  const { bytes: attached, names } = withAttachedLoss(await readModelBytes(file))
  const sized = withFixedSizes(attached, size)
  const whole = await withOutputTypes(
    removeUnusedInputs(await foldShapeConditions(lowerLinearOperators(sized))),
  )
  assertReadable(readModel(whole))
  const loss = lossOutput !== undefined || labels ? { output: lossOutput ?? names?.output, labels } : names
  const bytes = loss ? withNamedLossDetached(whole, loss) : whole
  await withFileErrors(out, 'write', () => writeFile(out, bytes))
  process.stdout.write(`${bytes.length} bytes written to ${out}\n`)
}
