// Runs the code blocks of docs/tutorial.md verbatim. If TUTORIAL_PYTHON is unset (see CONTRIBUTING.md), the test skips
// the commands that need PyTorch and uses testdata/model.onnx. That file is the output of export.py, with stack traces
// removed.
import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fromBinary } from '@bufbuild/protobuf'
import { ModelProtoSchema } from 'onnx-buf'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { run } from '#build/common/run.ts'
import { CLI_PROGRAM } from '#cli/testing/entry.ts'

const PAGE = readFileSync(new URL('../../docs/tutorial.md', import.meta.url), 'utf8')
const PYTHON = process.env['TUTORIAL_PYTHON']
/** Shapes of `model.state_dict()` in the page's net.py. */
const STATE_DICT = { '0.weight': [16, 2], '0.bias': [16], '2.weight': [2, 16], '2.bias': [2] }

let directory: string
let server: { child: ChildProcess; closed: Promise<unknown> } | undefined

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'tributary-tutorial-'))
  writeFileSync(join(directory, 'tributary'), '#!/bin/sh\nexec "$NODE" "$CLI_PROGRAM" "$@"\n', {
    mode: 0o755,
  })
  writeFileSync(join(directory, 'python'), '#!/bin/sh\nexec "$TUTORIAL_PYTHON" "$@"\n', { mode: 0o755 })
})

afterEach(async () => {
  // Signal the whole process group, as Ctrl-C does.
  if (server?.child.pid !== undefined && server.child.exitCode === null)
    process.kill(-server.child.pid, 'SIGINT')
  await server?.closed
  rmSync(directory, { recursive: true })
})

function getEnvironment(): Record<string, string> {
  return {
    PATH: `${directory}:${process.env['PATH'] ?? ''}`,
    NODE: process.execPath,
    CLI_PROGRAM,
    TMPDIR: directory,
  }
}

/** Starts a command that keeps serving, and returns its output once all agents' URLs are printed. */
async function startServing(script: string): Promise<string> {
  const env = { ...process.env, ...getEnvironment() }
  const child = spawn('bash', ['--norc', '-euc', script], { cwd: directory, env, detached: true })
  server = { child, closed: once(child, 'close') }
  let output = ''
  for (const stream of [child.stdout, child.stderr])
    stream.setEncoding('utf8').on('data', (text: string) => (output += text))
  const isServing = () => /west: http:\S+\n/.test(output)
  // The campaign has up to 100 rounds, and their duration depends on the machine. Only a silent command has failed.
  while (!isServing() && child.exitCode === null) {
    const { length } = output
    await expect.poll(() => output.length > length || child.exitCode !== null, { message: output }).toBe(true)
  }
  expect(isServing(), output).toBe(true)
  return output
}

/** @param earlier output of the previous commands; it contains the agents' URLs */
async function runCommands(script: string, earlier: string): Promise<string> {
  if (script.includes('--serve')) return startServing(script)
  if (script.startsWith('python ') && PYTHON === undefined) {
    if (script.includes('export.py'))
      copyFileSync(new URL('testdata/model.onnx', import.meta.url), join(directory, 'net.onnx'))
    return ''
  }
  const environment = { ...getEnvironment(), URL: /north: (http:\S+)/.exec(earlier)?.[1] ?? '' }
  return run('bash', ['--norc', '-euc', script], { cwd: directory, environment })
}

/** Saves the page's files and runs its commands, in order. Returns their output. */
async function followPage(): Promise<string> {
  let output = ''
  for (const [, language, text = ''] of PAGE.matchAll(/^```(\w+)\n(.*?)^```$/gms)) {
    if (language === 'sh') output += await runCommands(text, output)
    else if (language !== 'text') writeFileSync(join(directory, text.slice(2, text.indexOf('\n'))), text)
  }
  return output
}

function readTensors(file: string) {
  return fromBinary(ModelProtoSchema, readFileSync(join(directory, file))).graph?.initializer ?? []
}

/** Masks the figures, ports and column widths, which vary between runs. */
const mask = (text: string): string => text.replaceAll(/\d[\d.]*/g, '0').replaceAll(/ +/g, ' ')

describe('docs/tutorial.md', { timeout: 10 * 60_000 }, () => {
  it('trains from the files, serves a prediction, and saves the state_dict of an exported model', async () => {
    const output = await followPage()

    const shown = [...PAGE.matchAll(/^```text\n(.*?)^```$/gms)].flatMap(([, block = '']) => block.split('\n'))
    expect(shown.join('\n')).toContain('Federating made no clear difference')
    for (const line of shown) expect(mask(output)).toContain(mask(line.replace(/…$/, '')))
    for (const result of [
      '"prediction":"worn"',
      ...(PYTHON === undefined ? [] : ['<All keys matched successfully>']),
    ]) {
      expect(PAGE).toContain(result)
      expect(output).toContain(result)
    }
    const trained = readTensors('trained/own.onnx')
    expect(Object.fromEntries(trained.map(({ name, dims }) => [name, dims.map(Number)]))).toEqual(STATE_DICT)
    for (const { name, rawData } of readTensors('net.onnx'))
      expect(trained.find((tensor) => tensor.name === name)?.rawData, name).not.toEqual(rawData)
  })
})
