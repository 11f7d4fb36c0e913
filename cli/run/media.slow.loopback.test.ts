import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { MASKS, TRAINING, writeFiles, writeMediaFolder } from '#simulation/testing/media-folder.ts'
import { filled } from '#training/testdata/models.ts'
import { ProcessGroup } from '../testing/process-group.ts'
import { CLI_PROGRAM } from '../testing/entry.ts'

it('trains a model above 1 MiB on images with masks, and sends the test files to the agent', async () => {
  const root = mkdtempSync(join(tmpdir(), 'tributary-test-'))
  const folder = join(root, 'job')
  const model = { ...MASKS.model, initializers: { ...MASKS.model.initializers, unused: filled(0, 2 ** 18) } }
  const modelSpec = { ...MASKS.modelSpec, serving: { nodeSelector: {} } }
  const round = {
    training: { ...TRAINING, epochs: 10, augmentation: { horizontalFlip: true } },
    survey: { minSamples: 2 },
  }
  writeMediaFolder(folder, { ...MASKS, model, modelSpec }, { round })
  rmSync(join(folder, 'data/b'), { recursive: true })
  writeFiles(folder, { 'data/a/images/alone.png': 'x', 'test/images/0.png': 'x' })
  const run = new ProcessGroup([CLI_PROGRAM, 'run', folder], root, { TMPDIR: root })
  onTestFinished(() => {
    run.killAll()
    rmSync(root, { recursive: true })
  })
  expect(await run.ended, run.errors + run.output).toBe(0)
  for (const text of [
    'a ConfigMap holds at most 1 MiB',
    'warning: a: 6 samples; skipped: noMask 1',
    'test/: 5 samples; skipped when decoded: brokenFile 1',
    'Agent results on 5 test files that no device trained on:\n  a: version 2, accuracy 100.0 %',
    'scored on the same test files:\n  a: accuracy 100.0 %',
    'model.onnx on an HTTPS server',
  ])
    expect(run.output).toContain(text)
  expect(readdirSync(root)).toEqual(['job'])
})
