/*
 * Tests models with external weights, which PyTorch exports by default. The reader may open only files in the model's
 * directory.
 */
import { copyFile, mkdir, mkdtemp, readFile, rm, symlink, truncate, writeFile } from 'node:fs/promises'
import os from 'node:os'
import path from 'node:path'
import { fileURLToPath } from 'node:url'

import { create, fromBinary, toBinary } from '@bufbuild/protobuf'
import { ModelProtoSchema, StringStringEntryProtoSchema } from 'onnx-buf'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'

import { readModel } from '#training/index.ts'
import { readModelFile } from './read-model.ts'

const getExportPath = (name: string): string =>
  fileURLToPath(new URL(`../../libraries/training/zoo/torch/${name}`, import.meta.url))

describe('readModelFile with external data', () => {
  let parent: string
  let model: string
  let data: string

  beforeEach(async () => {
    parent = await mkdtemp(path.join(os.tmpdir(), 'tributary-files-'))
    model = path.join(parent, 'folder/model.onnx')
    data = path.join(parent, 'folder/mlp-default.onnx.data')
    await mkdir(path.dirname(model))
    await copyFile(getExportPath('mlp-default.onnx'), model)
    await copyFile(getExportPath('mlp-default.onnx.data'), data)
  })

  afterEach(async () => {
    await rm(parent, { recursive: true })
  })

  /** Overwrites the external data entries of the first external tensor. */
  async function setExternalData(entries: Record<string, string>): Promise<void> {
    const proto = fromBinary(ModelProtoSchema, await readFile(model))
    const tensor = proto.graph?.initializer.find(({ externalData }) => externalData.length > 0)
    const current = new Map(tensor?.externalData.map(({ key, value }) => [key, value]))
    for (const [key, value] of Object.entries(entries)) current.set(key, value)
    if (tensor) {
      tensor.externalData = [...current].map(([key, value]) =>
        create(StringStringEntryProtoSchema, { key, value }),
      )
    }
    await writeFile(model, toBinary(ModelProtoSchema, proto))
  }

  it('reads the same weights as from a single-file export', async () => {
    const single = readModel(await readFile(getExportPath('mlp-optimized.onnx')))
    expect((await readModelFile(model)).initializers).toEqual(single.initializers)
  })

  it.each([
    { name: 'a file in the parent directory', location: '../secret' },
    { name: 'a symlink to a file in the parent directory', location: 'link' },
    { name: 'the directory itself', location: '.' },
  ])('rejects an invalid data location: $name', async ({ location }) => {
    await copyFile(data, path.join(parent, 'secret'))
    await symlink('../secret', path.join(parent, 'folder/link'))
    await setExternalData({ location })
    await expect(readModelFile(model)).rejects.toThrow(
      `the model's external data file "${location}" is outside the model's directory`,
    )
  })

  it.each([
    {
      name: 'an absolute path',
      entries: { location: '/etc/passwd' },
      want: /cannot read .*folder\/etc\/passwd/,
    },
    { name: 'an empty location', entries: { location: '' }, want: /"0.weight": external data names no file/ },
    { name: 'a directory as location', entries: { location: 'inner' }, want: /inner is not a file/ },
    {
      name: 'a negative offset',
      entries: { offset: '-4' },
      want: /the offset "-4", expected a non-negative integer/,
    },
    {
      name: 'a length that is too short',
      entries: { length: '8' },
      want: /has 8 bytes, but type and shape need 288/,
    },
  ])('rejects external data with $name', async ({ entries, want }) => {
    await mkdir(path.join(parent, 'folder/inner'))
    await setExternalData(entries)
    await expect(readModelFile(model)).rejects.toThrow(want)
  })

  it('rejects a truncated or missing data file', async () => {
    await truncate(data, 600)
    await expect(readModelFile(model)).rejects.toThrow(/has 600 bytes; the model needs 672/)
    await rm(data)
    await expect(readModelFile(model)).rejects.toThrow(/cannot read .*\.data: no such file or directory/)
  })
})
