import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { buildOpenApi } from './openapi.ts'
import { EVENTS, SCHEMAS } from './schemas.ts'

const readDocument = (path: string): string =>
  readFileSync(new URL(`../../docs/${path}`, import.meta.url), 'utf8')

it('matches the description that `make generate-openapi` wrote', () => {
  expect(JSON.parse(readDocument('reference/twins.openapi.json'))).toEqual(buildOpenApi())
})

it("describes the reference's twin and events", () => {
  const guide = readDocument('reference/payloads.md').split('## Twins API')[1] ?? ''
  const twin: unknown = JSON.parse(/```json\n(.*?)```/s.exec(guide)?.[1] ?? '')
  expect(SCHEMAS.Twin.parse(twin)).toEqual(twin)
  expect(Object.keys(EVENTS).filter((name) => !guide.includes(`| \`${name}\` |`))).toEqual([])
})
