// Trains language models (downloaded from huggingface.co) on raw text with a container trainer: DistilGPT2 with PEFT's
// LoRA, and MiniLM as a classifier. node bench/language/main.ts [--out FILE]
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { report, row } from '#build/report/rows.ts'
import { getBenchmarkPython, readRequirements } from '#e2e/clients/python-venv.ts'
import { type Outcome, ROUNDS, runCampaign } from './campaign.ts'

const requirements = await readRequirements(new URL('requirements.txt', import.meta.url))
const python = await getBenchmarkPython(requirements)
const dir = await mkdtemp(join(tmpdir(), 'tributary-bench-language-'))

function getEnds({ metrics }: Outcome, name: string): [before: number, after: number] {
  return [metrics[0]?.[name] ?? NaN, metrics.at(-1)?.[name] ?? NaN]
}

try {
  const lora = await runCampaign(python, join(dir, 'lora'), 'lora')
  const classifier = await runCampaign(python, join(dir, 'classify'), 'classify')
  const [lossBefore, lossAfter] = getEnds(lora, 'loss')
  const [accuracyBefore, accuracyAfter] = getEnds(classifier, 'accuracy')
  const rows = [
    row({
      name: `DistilGPT2 with LoRA: fall of the held-out loss in ${ROUNDS} rounds`,
      value: 100 * (1 - lossAfter / lossBefore),
      unit: '%',
      goal: 10,
      note: `from ${lossBefore.toFixed(2)} to ${lossAfter.toFixed(2)}`,
    }),
    row({
      name: 'DistilGPT2 with LoRA: bytes that travel, against the whole model',
      value: lora.modelBytes / lora.versionBytes,
      goal: 100,
      note: `${lora.versionBytes} against ${lora.modelBytes} bytes, without a codec`,
    }),
    row({
      name: `MiniLM on raw text: held-out accuracy after ${ROUNDS} rounds`,
      value: 100 * accuracyAfter,
      unit: '%',
      goal: 50,
      note: `${(100 * accuracyBefore).toFixed(0)} % before round 1; ${classifier.versionBytes} of ${classifier.modelBytes} bytes travel`,
    }),
  ]
  const {
    torch = '',
    peft = '',
    transformers = '',
  } = Object.fromEntries(requirements.map((line) => line.split('==') as [string, string]))
  const versions = { 'torch (language)': torch, peft, transformers }
  report({ rows, versions })
} finally {
  await rm(dir, { recursive: true, force: true })
}
