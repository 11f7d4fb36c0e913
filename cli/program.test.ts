import type { Command } from 'commander'
import { describe, expect, it } from 'vitest'
import packageDescription from '../package.json' with { type: 'json' }
import { listExamples } from './help.ts'
import { createProgram } from './program.ts'

const build = (): Command =>
  createProgram({ entry: new URL(import.meta.url), environment: {}, now: () => 0, random: () => 0 })

const listAll = (command: Command): Command[] => [command, ...command.commands.flatMap(listAll)]

/** Parses a command line with the real definitions, and returns the flags that the action would get. */
function parse(line: string): { flags?: object; printed: string } {
  const program = build()
  const result: { flags?: object; printed: string } = { printed: '' }
  const write = (text: string): void => void (result.printed += text)
  for (const command of listAll(program)) {
    command.exitOverride().configureOutput({ writeOut: write, writeErr: write })
    if (command.commands.length === 0) command.action(() => void (result.flags = command.opts()))
  }
  try {
    program.parse(line.split(' '), { from: 'user' })
  } catch (error) {
    if (result.printed === '') throw error
  }
  return result
}

describe('the help', () => {
  const commands = listAll(build()).filter(({ commands: children }) => children.length === 0)

  it('has an example for every command that users type', () => {
    const lacking = commands.filter((command) => listExamples(command).length === 0)
    expect(lacking.map((command) => command.name())).toEqual(['replay', '__complete'])
  })

  it.each(commands.flatMap(listExamples))('has the valid example `%s`', (line) => {
    expect(parse(line)).toEqual({ flags: expect.any(Object) as object, printed: '' })
  })

  it('groups the commands by task, with one line for each', () => {
    const { printed } = parse('--help')
    expect(printed).toMatch(/\nTrain on this machine:\n {2}run +\S.*\n {2}simulate /)
    expect(printed).not.toMatch(/^Commands:|^ {3,}\S/m)
    expect(parse('rollout undo --help').printed).toContain('Example:\n  tributary rollout undo churn')
  })
})

it.each([
  ['-n plant status', { namespace: 'plant' }],
  ['-n=plant --context edge watch wear', { namespace: 'plant', context: 'edge' }],
  ['-n plant status -n lab', { namespace: 'lab' }],
  ['-n plant rollout abort wear', { namespace: 'plant' }],
  ['rollout -n plant abort wear', { namespace: 'plant' }],
  ['--as ann --as-group a why wear --as-group b', { as: 'ann', asGroup: ['a', 'b'] }],
  ['check wear -o json', { json: true }],
  ['plan wear --output=json', { json: true }],
  ['data inspect wear -o=json', { json: true }],
  ['model inspect a.onnx -o json --output logits', { json: true, output: 'logits' }],
  ['model compile a.onnx --out b -o json', { json: true, out: 'b' }],
  ['versions wear -o=json', { output: 'json' }],
  ['pull wear --version v4 -o a.onnx', { version: 4, out: 'a.onnx' }],
  ['rollout reject wear --version v4', { version: 4 }],
  ['rollout reject wear --revision 4', { version: 4 }],
  ['rollout retry wear --revision=4', { version: 4 }],
  ['rollout undo wear --version 4', { version: 4 }],
  ['rollout undo wear --to-revision 4', { version: 4 }],
])('`%s` sets %j', (line, flags) => {
  expect(parse(line)).toMatchObject({ flags, printed: '' })
})

it.each([
  ['-n plant run wear', '`run` does not take --namespace'],
  ['-n plant status -A', 'cannot be used with'],
  ['check wear -o yaml', 'Allowed choices are json'],
  ['rollout reject wear', "required option '--version <version>'"],
  ['rollout undo wear --to-revision x', "'--to-revision <version>' argument 'x' is invalid"],
  ['--version', packageDescription.version],
  ['run --version', "unknown option '--version'"],
  ['rollout undo wear --version', 'argument missing'],
])('`%s` runs nothing and prints %j', (line, text) => {
  expect(parse(line)).toEqual({ printed: expect.stringContaining(text) as string })
})
