import { spawnSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'

import { expect, it } from 'vitest'

const entry = fileURLToPath(new URL('../../../federation/cli/main.ts', import.meta.url))
const run = (...args: string[]) => spawnSync(process.execPath, [entry, ...args], { encoding: 'utf8' })

it('runs the CLI from its legacy path', () => {
  expect(run('--version')).toMatchObject({
    status: 0,
    stdout: expect.stringMatching(/^\d+\.\d+\.\d+/) as string,
  })
})

it('forwards arguments, stderr and the exit status', () => {
  expect(run('model', 'inspect', 'no such file.onnx')).toMatchObject({
    status: 1,
    stderr: expect.stringContaining('no such file.onnx') as string,
  })
})
