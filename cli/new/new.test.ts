import { existsSync, globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { readCampaignFolder } from '#local/folder/campaign-folder.ts'
import { readPrograms } from '#local/folder/programs.ts'
import { describeOutdatedSchema } from './editor-schema.ts'
import { DEVICES, EXAMPLES } from './examples.ts'
import { createFolder, writeCity, writeExample } from './new.ts'

let parent: string
beforeEach(() => {
  parent = mkdtempSync(join(tmpdir(), 'tributary-new-'))
})
afterEach(() => rmSync(parent, { recursive: true }))

it.each(EXAMPLES)('writes the %s example as a valid campaign folder', async (example) => {
  const folder = join(parent, example)
  await writeExample({ example, folder, devices: DEVICES, seed: 1 })
  const campaign = await readCampaignFolder(folder)
  expect([...campaign.data.keys()]).toEqual(DEVICES)
  expect(campaign.rounds).toHaveLength(1)
})

it('lowers the quorum to the number of nodes, and refers to a schema that kubectl does not apply', async () => {
  await writeExample({ example: 'digits', folder: parent, devices: ['a', 'b'], seed: 1 })
  expect((await readCampaignFolder(parent)).rounds[0]?.spec.completion.minUpdates).toBe(2)
  const files = globSync(join(parent, 'manifests/*'))
  const schemas = files.map(
    (file) => /^# yaml-language-server: \$schema=(.*)/.exec(readFileSync(file, 'utf8'))?.[1],
  )
  expect(schemas).toEqual(Array(3).fill('../tributary.schema.json'))
  expect(describeOutdatedSchema(parent)).toBeUndefined()
  writeFileSync(join(parent, 'tributary.schema.json'), '{}')
  expect(describeOutdatedSchema(parent)).toContain('to update it, run cp ')
})

it('warns if the privacy example has too few nodes for secure aggregation', async () => {
  using _output = vi.spyOn(process.stdout, 'write').mockReturnValue(true)
  using errors = vi.spyOn(process.stderr, 'write').mockReturnValue(true)
  await createFolder('privacy', parent, ['a', 'b'])
  expect(errors).toHaveBeenCalledExactlyOnceWith(expect.stringContaining('needs at least 3 nodes'))
})

it('writes the city with its nodes, its programs, and every file that they import', async () => {
  const folder = join(parent, 'city')
  writeCity(folder, ['w', 'x', 'y', 'z'])
  const { nodes, rounds } = await readCampaignFolder(folder)
  expect(nodes.map(({ metadata }) => metadata.name)).toEqual(['w', 'x', 'y', 'z'])
  expect(rounds).toHaveLength(2)
  expect((await readPrograms(folder)).map(({ name }) => name)).toEqual(['replay', 'app'])
  const imports = globSync(join(folder, '**/*.ts')).flatMap((file) =>
    [...readFileSync(file, 'utf8').matchAll(/ from '(?!node:)(.+?)'/g)].map(([, path]) =>
      join(dirname(file), path!),
    ),
  )
  expect(imports.length).toBeGreaterThan(10)
  expect(imports.filter((path) => !path.startsWith(folder) || !existsSync(path))).toEqual([])
})

it('writes no city with the wrong number of nodes', () => {
  expect(() => writeCity(join(parent, 'city'), ['a', 'b'])).toThrow('2 nodes: expected 4')
  expect(existsSync(join(parent, 'city'))).toBe(false)
})

it('rejects a directory that is not empty', async () => {
  writeFileSync(join(parent, 'mine'), '')
  const request = { example: 'digits' as const, folder: parent, devices: DEVICES, seed: 1 }
  await expect(writeExample(request)).rejects.toThrow('is not empty; pass another folder')
})
