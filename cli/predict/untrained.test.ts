import { mkdtempDisposable, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { expect, it } from 'vitest'
import { publish } from '#edge-agent/testing/published-models.ts'
import { withCampaignSettings } from '#training/data/data.ts'
import { predict } from './predict.ts'

it("refuses an example's untrained file", async () => {
  const file = fileURLToPath(new URL('../../examples/quickstart/model.onnx', import.meta.url))
  await expect(predict(file, file, {})).rejects.toThrow('it still has its generated weights')
})

it('refuses a file whose local parameters stayed on the nodes', async () => {
  await using dir = await mkdtempDisposable(join(tmpdir(), 'tributary-predict-'))
  const file = join(dir.path, 'model.onnx')
  await writeFile(file, withCampaignSettings(publish().model, { lacksLocalParameters: true }))
  await expect(predict(file, file, {})).rejects.toThrow('its local parameters are untrained')
})
