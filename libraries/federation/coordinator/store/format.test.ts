import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { checkVolumeFormat, VOLUME_FORMAT } from './format.ts'

let directory: string
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'tributary-format-'))
})
afterEach(async () => rm(directory, { recursive: true, force: true }))

const campaign = async (): Promise<unknown> => mkdir(join(directory, 'campaigns', 'uid'), { recursive: true })
const writeFormat = async (format: number): Promise<void> =>
  writeFile(join(directory, 'format.json'), JSON.stringify({ format }))

describe('checkVolumeFormat', () => {
  it.each([
    { name: 'an empty volume', prepare: async () => Promise.resolve() },
    {
      name: 'models from an earlier release',
      prepare: async () => mkdir(join(directory, 'models', 'uid'), { recursive: true }),
    },
    {
      name: 'campaigns in the current format',
      prepare: async () => Promise.all([campaign(), writeFormat(VOLUME_FORMAT)]),
    },
  ])('accepts $name', async ({ prepare }) => {
    await prepare()
    await checkVolumeFormat(directory)
    expect(JSON.parse(await readFile(join(directory, 'format.json'), 'utf8'))).toEqual({
      format: VOLUME_FORMAT,
    })
  })

  it.each([
    { name: 'campaigns without a format marker', prepare: campaign, said: '1 campaigns in format 1' },
    {
      name: 'a newer format',
      prepare: async () => writeFormat(VOLUME_FORMAT + 1),
      said: `in format ${VOLUME_FORMAT + 1}`,
    },
  ])('rejects an incompatible volume and explains the remedy ($name)', async ({ prepare, said }) => {
    await prepare()
    await expect(checkVolumeFormat(directory)).rejects.toThrow(said)
    await expect(checkVolumeFormat(directory)).rejects.toThrow(/remove the campaigns directory/)
  })
})
