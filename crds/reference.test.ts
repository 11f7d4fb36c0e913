import { readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { z } from 'zod'
import { KINDS, type Kind } from './kinds.ts'
import { warning } from './problems/advice.ts'
import { REASONS } from './problems/problems.ts'
import { withFields, withReasons } from './reference.ts'
import { rule, validations } from './common/rules.ts'

const PAGE =
  'Above.\n<!-- fields Pump.spec -->\nold\n<!-- end -->\n<!-- fields Pump.status -->\n<!-- end -->\nBelow.\n'

const pump: Kind = {
  kind: 'Pump',
  plural: 'pumps',
  shortNames: [],
  description: 'A pump.',
  columns: [],
  status: z.object({ speed: z.int().describe('Measured.') }),
  spec: z
    .object({
      mode: z.enum(['On', 'Off']).default('Off').describe('What it does.'),
      share: z.number().gt(0).lt(1).optional().describe('Of a | b.'),
      valves: z
        .array(z.object({ name: z.string().describe('Its name.') }))
        .max(9)
        .describe('All of them.'),
    })
    .meta(validations(rule('true', 'mode Off has no share'), rule('self == oldSelf', 'cannot be changed'))),
}

describe('field tables in docs/reference/api.md', () => {
  it("list each field's type, limits, default and description, and leave the surrounding text unchanged", () => {
    expect(withFields(PAGE, [pump]).split('\n')).toEqual([
      'Above.',
      '<!-- fields Pump.spec -->',
      '',
      '| field | type | default | meaning |',
      '|---|---|---|---|',
      '| `mode` | `On`, `Off` | `"Off"` | What it does. |',
      '| `share` | number, above 0, below 1 |  | Of a \\| b. |',
      '| `valves[]` | list | required | All of them. |',
      '| `valves[].name` | string | required | Its name. |',
      '',
      expect.stringMatching(/^The API server also checks/),
      '',
      '- mode Off has no share',
      '',
      '<!-- end -->',
      '<!-- fields Pump.status -->',
      '',
      '| field | meaning |',
      '|---|---|',
      '| `speed` | Measured. |',
      '',
      '<!-- end -->',
      'Below.',
      '',
    ])
  })

  it('are up to date with the schemas and reasons', () => {
    const page = readFileSync(new URL('../docs/reference/api.md', import.meta.url), 'utf8')
    expect(withReasons(withFields(page, KINDS), REASONS)).toBe(page)
  })

  it('cannot be generated if the page has no markers', () => {
    expect(() => withFields('# No place', [pump])).toThrow('expected a line "<!-- fields Pump.spec -->"')
  })
})

it("shows each reason's conditions in the reason tables, and lists the reasons that need no action", () => {
  const page = '<!-- reasons Pump -->\nold\n<!-- end -->\n'
  const advice = warning('Pump {name} is dry.', 'Raise spec.valves[0].flow (docs/guides/pumps.md).')
  const reasons = {
    Pump: {
      Dry: { conditions: { Ready: 'None', Filled: 'Warning' }, advice, note: 'It stops.' },
      Running: { conditions: { Ready: 'None' } },
    },
  } as const
  expect(withReasons(page, reasons).split('\n')).toEqual([
    '<!-- reasons Pump -->',
    '',
    '| reason | conditions | meaning and remedy |',
    '|---|---|---|',
    '| `Dry` | `Ready`, `Filled` | Pump NAME is dry. It stops. Raise `spec.valves[0].flow` ([guides/pumps.md](../guides/pumps.md)). |',
    '',
    'No action is needed for `Running`.',
    '',
    '<!-- end -->',
    '',
  ])
})
