import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { announceRun, isSwitchedOff } from '#local/node-switches.ts'
import { switchNode } from './node.ts'

let tempDir: string
beforeEach(() => {
  tempDir = mkdtempSync(join(tmpdir(), 'tributary-node-'))
})
afterEach(() => rmSync(tempDir, { recursive: true }))

function addRun(folder: string, nodes: string[]): string {
  const root = join(tempDir, `tributary-run-${folder}`)
  mkdirSync(root)
  announceRun(root, { folder, nodes })
  return root
}
const stop = (node: string, pid?: string): string => switchNode({ node, pid, tempDir, position: 'off' })

it('switches the node in the run that has it', () => {
  addRun('plant', ['a'])
  const root = addRun('city', ['b'])
  expect([stop('b'), stop('b')]).toEqual(['node b of city is stopping', 'node b of city is already stopped'])
  expect(isSwitchedOff(root, 'b')).toBe(true)
  switchNode({ node: 'b', tempDir, position: 'on' })
  expect(isSwitchedOff(root, 'b')).toBe(false)
})

it('rejects an unknown node or run, and an ambiguous node', () => {
  addRun('plant', ['a'])
  addRun('city', ['a'])
  expect(() => stop('x')).toThrow('no local run has the node "x"; available: a')
  expect(() => stop('a')).toThrow(`several runs have the node a; pass --pid ${process.pid}`)
  expect(() => stop('a', '0')).toThrow('--pid 0: no such run')
})

it('ignores a killed run whose PID belongs to another process', () => {
  const record = join(addRun('city', ['a']), 'run.json')
  writeFileSync(record, readFileSync(record, 'utf8').replace(/"started":"\d+"/, '"started":"0"'))
  expect(() => stop('a')).toThrow('found no local run')
})
