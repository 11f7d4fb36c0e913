// Checks that the lists of reasons in docs/reference/api.md match the code.
import { readFileSync } from 'node:fs'

import { describe, expect, it } from 'vitest'

import { PERSONAL_REASONS } from './model-server/personal/reasons.ts'
import { REJECTION_REASONS } from './model-server/store/rejections.ts'
import { FAILURE_REASONS } from '#federation/wire/training-failures.ts'

const page = readFileSync(new URL('../docs/reference/api.md', import.meta.url), 'utf8')

it('lists the reasons for serving the global model in docs/kinds/federatedround.md', () => {
  const guide = readFileSync(new URL('../docs/kinds/federatedround.md', import.meta.url), 'utf8')
  for (const [reason, meaning] of Object.entries(PERSONAL_REASONS))
    expect(guide).toContain(`| \`${reason}\` | ${meaning} |`)
})

describe('docs/reference/api.md', () => {
  it.each([
    { part: 'Reasons of a training pod', reasons: FAILURE_REASONS },
    { part: 'Reasons of an agent', reasons: REJECTION_REASONS },
  ])('lists the same reasons and descriptions under "$part" as the code does', ({ part, reasons }) => {
    const section = page.split(/^### /m).find((text) => text.startsWith(part)) ?? ''
    const rows = [...section.matchAll(/^\| `(\w+)` \| (.+) \|$/gm)].map(([, reason, meaning]) => [
      reason,
      meaning,
    ])
    expect(rows).toEqual(Object.entries(reasons))
  })
})
