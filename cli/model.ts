// Implements `tributary model inspect`, `compile` and `pack`.
import { writeFile } from 'node:fs/promises'

import { compileInto, type CompileFlags } from './compile.ts'
import { readModel } from '#training/index.ts'
import { withKnownConditions } from '#training/model/conditions.ts'
import { withFixedSizes } from '#training/model/fixed-sizes.ts'
import { assertReadable } from '#training/compiler/refusals.ts'
import { withLinearOperators } from '#training/model/linear-operators.ts'
import { withoutStrayInputs } from '#training/model/stray-inputs.ts'
import { withDescribedOutputs } from '#training/model/described-outputs.ts'
import { attempt } from '#federation/files.ts'
import { inspect } from './inspect.ts'
import { readModelBytes, readModelFile } from './files.ts'
import { inspectionText, reportText } from './text.ts'

export interface InspectFlags {
  readonly frozen?: string[]
  readonly output?: string
  readonly json?: true
}

const print = (value: unknown, text: string, json: true | undefined): boolean =>
  process.stdout.write(json ? `${JSON.stringify(value, undefined, 2)}\n` : text)

export async function inspectFile(file: string, flags: InspectFlags): Promise<void> {
  const inspection = await inspect(await readModelFile(file), flags)
  print(inspection, inspectionText(inspection), flags.json)
  if (!inspection.trainable) process.exitCode = 1
}

export async function compileFile(file: string, flags: CompileFlags): Promise<void> {
  const report = await compileInto(flags.out, await readModelFile(file), flags)
  print(report, `${reportText(report)}\nwritten to ${flags.out}\n`, flags.json)
}

export interface PackFlags {
  readonly out: string
  readonly size?: string[]
}

export async function packFile(file: string, { out, size = [] }: PackFlags): Promise<void> {
  const sized = withFixedSizes(await readModelBytes(file), size)
  const bytes = await withDescribedOutputs(
    withoutStrayInputs(await withKnownConditions(withLinearOperators(sized))),
  )
  assertReadable(readModel(bytes))
  await attempt(out, 'write', () => writeFile(out, bytes))
  process.stdout.write(`${bytes.length} bytes written to ${out}\n`)
}
