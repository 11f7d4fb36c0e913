import { mkdtempDisposable, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { applyDataSettings, withLearnedScales } from '#training/data/data.ts'
import { MLP, modelBytes } from '#training/testdata/models.ts'
import { startTestCompiler } from '../testing/compiler.ts'

it('warns of an Evaluation task whose version has not learned its scales', async () => {
  await using dir = await mkdtempDisposable(join(tmpdir(), 'unlearned-'))
  const columns = ['a', 'b', 'c'].map((name) => ({ name, learnt: { scale: true } }))
  const data = JSON.stringify({ columns })
  const first = applyDataSettings(modelBytes(MLP), data)
  const statistics = columns.map(() => ({ count: 50, mean: 4, deviation: 2, missing: 0 }))
  const compiler = startTestCompiler({ folder: dir.path })
  const listWarnings = async (model: Uint8Array): Promise<readonly string[] | undefined> => {
    const path = join(dir.path, 'model.onnx')
    await writeFile(path, model)
    const configuration = '{"loss":{"type":"MeanSquaredError"}}'
    return (await compiler.compile(path, { configuration, evaluationOnly: true, unsurveyed: data })).warnings
  }
  try {
    expect(await listWarnings(first)).toEqual([expect.stringContaining('(column "a" and 2 more)')])
    expect(await listWarnings(withLearnedScales(first, data, statistics))).toEqual([])
  } finally {
    await compiler.close()
  }
})
