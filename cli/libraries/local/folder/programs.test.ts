import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { readPrograms } from './programs.ts'

const folder = mkdtempSync(join(tmpdir(), 'tributary-programs-'))
afterAll(() => rmSync(folder, { recursive: true }))

it.each([
  ['', 'programs is missing; expected a list of 1 to 16 programs'],
  ['programs: [', 'tributary-run.yaml: Flow sequence'],
  [
    'programs: [{ name: a, command: python a.py }]',
    'programs.0.command is "python a.py"; expected the program and',
  ],
  ['programs: [{ name: a, command: [] }]', 'programs.0.command is []; expected the program and'],
  [
    'programs: [{ name: a, command: [sleep, 1] }]',
    'programs.0.command.1 is 1; expected a string; put it in quotes',
  ],
  ['programs: [{ name: ../a, command: [a] }]', 'programs.0.name is "../a"; expected a name'],
  ['programs: [{ name: a, command: [a], env: {} }]', 'unknown field "programs.0.env"'],
  ['programs: [{ name: a, command: [a] }, { name: a, command: [b] }]', 'expected unique names'],
])('rejects %j', async (text, message) => {
  writeFileSync(join(folder, 'tributary-run.yaml'), text)
  await expect(readPrograms(folder)).rejects.toThrow(message)
})
