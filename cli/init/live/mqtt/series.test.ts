import { expect, it } from 'vitest'
import { listenTo, type Plant, type Published } from './testing/plant.ts'

/** The values of series a are in the tens, and those of b in the nineties. */
const heat = (series: string, tick: number): number => (series === 'a' ? 10 : 90) + tick / 8
const both =
  (publish: (series: string, value: number, timeMs: number) => Published[]): Plant =>
  (tick, ms) =>
    ['a', 'b'].flatMap((series) => publish(series, heat(series, tick), ms))
const FAULT = { label: 'fault' }

it.each<[string, topic: string, Plant, cells: string[], flags?: object]>([
  [
    'an Influx tag and measurement',
    't',
    both((linie, v, ms) => [
      ['t', `motor,linie=${linie} heat=${v},fault=0i ${ms}\nroom,linie=${linie} heat=${v + 1} ${ms}`],
    ]),
    ['a motor_heat', 'a room_heat', 'b motor_heat', 'b room_heat'],
  ],
  [
    "Telegraf's topics",
    't/+',
    both((id, v) => [
      ['t/motor', `motor,machine=${id} heat=${v},fault=0i`],
      ['t/room', `room,machine=${id} heat=${v}`],
    ]),
    ['a motor_heat', 'a room_heat', 'b motor_heat', 'b room_heat'],
  ],
  [
    'a text at the same time',
    't',
    both((line, v) => [['t', { line, heat: v, fault: 0 }]]),
    ['a heat', 'b heat'],
  ],
  ['a text without a label', 't', both((line, v) => [['t', { line, heat: v }]]), ['a heat', 'b heat'], {}],
  [
    'a text that is ignored',
    't',
    both((line, v) => [['t', { line, heat: v }]]),
    ['a heat', 'b heat'],
    { ignore: ['line'] },
  ],
  [
    'a text that takes turns',
    't',
    both((line, v) => [['t', { line, heat: v, fault: 0 }, line === 'a' ? 0 : 2500]]),
    ['a heat', 'b heat'],
  ],
  [
    'a text at another rate',
    't',
    (tick) =>
      both((line, v) =>
        line === 'a' || tick % 3 === 0 ? [['t', { line, heat: v, fault: 0 }, line === 'a' ? 0 : 2000]] : [],
      )(tick, 0),
    ['a heat', 'b heat'],
  ],
  [
    'a text among states',
    't',
    (tick, ms) =>
      both((line, v) => [['t', { recipe: line === 'a' || tick % 3 === 0 ? 'x' : 'y', line, heat: v }]])(
        tick,
        ms,
      ),
    ['a heat', 'b heat'],
    {},
  ],
  [
    'a number',
    't',
    both((line, v) => [['t', { kanal: line === 'a' ? 1 : 2, heat: v, fault: 0 }]]),
    ['1 heat', '2 heat'],
  ],
  [
    "a batch's envelope",
    't',
    both((line, v) => [
      [
        't',
        {
          line,
          values: [
            { id: 'heat', v },
            { id: 'fault', v: 0 },
          ],
        },
      ],
    ]),
    ['a heat', 'b heat'],
  ],
  [
    'the parts of a machine',
    '+',
    both((part, v) => [['p1', { part, heat: v, ...(part === 'a' && { fault: 0 }) }]]),
    ['p1 a_heat', 'p1 b_heat'],
  ],
  [
    'the name of a value',
    '+',
    both((metric, value) => [['p1', { metric, value }]]),
    ['p1 a', 'p1 b'],
    { label: 'a' },
  ],
  [
    'OPC UA samples',
    '+',
    both((id, Value) => [['p1', { NodeId: `ns=2;s=${id}`, DisplayName: id, Value: { Value } }]]),
    ['p1 a', 'p1 b'],
    {},
  ],
  [
    'a list of OPC UA samples with a field that all share',
    '+',
    (tick) => [
      ['p1', ['a', 'b'].map((id) => ({ Uri: 'urn:x', DisplayName: id, Value: { Value: heat(id, tick) } }))],
    ],
    ['p1 a', 'p1 b'],
    {},
  ],
  [
    'a list in which one entry has the label',
    '+',
    (tick) => [
      [
        'p1',
        [
          { part: 'a', heat: heat('a', tick), fault: 0 },
          { part: 'b', heat: heat('b', tick) },
        ],
      ],
    ],
    ['p1 a_heat', 'p1 b_heat'],
  ],
  [
    'a hexadecimal address',
    't',
    both((line, v) => [['t', { address: `0x0${line}`, heat: v, fault: 0 }]]),
    ['0x0a heat', '0x0b heat'],
  ],
  [
    'SenML base names',
    '{device}',
    both((id, v) => [['p1', [{ bn: `${id}:`, n: 'heat', v }]]]),
    ['p1 a_heat', 'p1 b_heat'],
    {},
  ],
])('separates the series of %s', (...[, topic, plant, expected, flags = FAULT]) => {
  const { cells } = listenTo(topic, plant, flags)
  const heats = Object.entries(cells).filter(([, values]) => values.some((value) => (value ?? 0) >= 10))
  expect(heats.map(([name]) => name).sort()).toEqual(expected)
  for (const [, values] of heats)
    expect(new Set(values.flatMap((value) => (value === null ? [] : value > 50))).size).toBe(1)
})

it.each<[string, topic: string, Plant, RegExp, flags?: object]>([
  [
    'a level',
    'p/{device}/+',
    both((part, v) => [[`p/p1/${part}`, { heat: v, [part]: 1, [`${part}2`]: 1, fault: 0 }]]),
    /"heat".* level 3 of the topic \("a", "b"\).*write one/,
  ],
  [
    'two fields',
    't',
    both((line, v) => ['x', 'y'].map((cell) => ['t', { line, cell, heat: v, fault: 0 }])),
    /field line \("a", "b"\).*field cell already names/,
  ],
  [
    'a field beside --group',
    't',
    both((line, v) => [['t', { site: 's', line, heat: v, fault: 0 }]]),
    /field line .*field site already/,
    { group: 'site' },
  ],
  [
    'one topic for each value',
    '{device}/{property}',
    both((line, value) => [['p1/heat', { line, value }]]),
    /"heat".*field line/,
  ],
  ['invalid names', 't', both((line, v) => [['t', { line: `x/${line}`, heat: v, fault: 0 }]]), /without \//],
  [
    'SenML base names',
    't',
    both((id, v) => [['t', [{ bn: `x/${id}/`, n: 'fault', v }]]]),
    /field bn \("x\/a\/fault"/,
  ],
  [
    'SenML units',
    't',
    (tick) => [['t', [{ n: 'fault', u: tick % 2 ? 'Cel' : '%RH', v: tick }]]],
    /field u \("%RH", "Cel"/,
  ],
])('refuses series that differ in %s, unless it is a draft', (...[, topic, plant, message, flags = {}]) => {
  expect(() => listenTo(topic, plant, { ...FAULT, ...flags })).toThrow(message)
  expect(listenTo(topic, plant, { ...FAULT, ...flags, draft: true }).warnings).toContainEqual(
    expect.stringMatching(message),
  )
})

it('leaves out a minor field that two topics share', () => {
  const { cells, warnings } = listenTo('{device}/+', (seq) => [
    ['p1/a', { seq, heat: 1 }],
    ['p1/b', { seq, load: 2 }],
  ])
  expect(Object.keys(cells)).toEqual(['p1 heat', 'p1 load'])
  expect(warnings).toEqual([expect.stringMatching(/"seq".*level 2.*leaves them out/)])
})

it("takes a variable's ID for neither the device nor an input", () => {
  const { cells } = listenTo(
    't',
    (tick, ms) =>
      ['heat', 'load', 'fault'].map((id) => ['t', `opcua,host=gw,id=${id} ${id}=${tick % 2} ${ms}`]),
    FAULT,
  )
  expect(Object.keys(cells).sort()).toEqual(['gw fault', 'gw heat', 'gw load', 'gw name'])
})

const keyed = (key: string, a: unknown, b: unknown): Plant =>
  both((line, v) => [['p1', { [key]: line === 'a' ? a : b, heat: v }]])
/** The channel changes at random. */
const hop =
  (delays: readonly number[]): Plant =>
  (tick) => {
    const line = 'abbabaabbaba'[tick] ?? ''
    return [
      ['p1', { channel: line === 'a' ? 1 : 2, heat: heat(line, tick) }, delays[tick % delays.length] ?? 0],
    ]
  }

it.each<[string, Plant, doubted: string[]]>([
  ['a fraction', keyed('depth', 0.5, 1.5), ['depth']],
  ['a boolean', keyed('inlet', true, false), ['inlet']],
  ['a number at random times', hop([0, 4000, 500]), ['channel']],
  ['nothing but their order', both((_line, v) => [['p1', { heat: v }]]), ['fields']],
  ['a number of one steady sender', hop([0]), []],
  [
    'a radio channel with its frequency',
    (tick) => [
      ['p1', { channel: tick % 3, hertz: 868e6 + (tick % 3), heat: tick, a: tick, b: tick, c: tick }],
    ],
    [],
  ],
])('warns only of a likely mix if readings differ in %s', (_name, plant, doubted) => {
  const { remarks } = listenTo('{device}', plant)
  expect(remarks.filter(({ kind }) => kind === 'warning').map(({ subject }) => subject)).toEqual(doubted)
})

const run =
  (texts: string, field = 'recipe'): Plant =>
  (tick) => [['p1', { [field]: texts[tick], heat: heat(texts[tick] ?? '', tick), id: `m${tick}` }]]

it.each<[string, Plant, doubted: string[]]>([
  ['changes once', run('aaaaaabbbbbb'), []],
  ['comes and goes', run('aaaabbbbaaaa'), []],
  ['is a state in each fourth reading', run('aaabaaabaaab', 'state'), []],
  ['is sometimes absent', (tick) => [['p1', { heat: tick, ...(tick % 5 === 4 && { error: 'jam' }) }]], []],
  [
    'changes faster than a coarse clock',
    (tick, ms) =>
      [0, 1, 2, 3, 4, 5, 6, 7].map((part) => [
        'p1',
        { ts: ms, recipe: part < 4 ? 'x' : 'y', heat: tick },
        part * 625,
      ]),
    [],
  ],
  ['changes at random', run('abbabaabbaba'), ['recipe']],
  ['is a state that takes turns', run('abababababab', 'mode'), ['mode']],
  [
    'is a tag that changes once',
    (tick) => [['p1', `m,lot=${tick < 6 ? 'x' : 'y'} heat=${tick}`]],
    ['tags.lot'],
  ],
  ['is missing from a list', (tick) => [['p1', [{ heat: tick }, { heat: 90 }]]], ['fields']],
])('keeps one series if a text %s', (_name, plant, doubted) => {
  const { cells, remarks } = listenTo('{device}', plant)
  expect(cells).toHaveProperty(['p1 heat'])
  expect(remarks.filter(({ kind }) => kind === 'warning').map(({ subject }) => subject)).toEqual(doubted)
})

it('sees a count in the messages, although the rows have its means', () => {
  const { fields } = listenTo('{device}', (tick) => [['p1', { seq: tick, heat: tick % 5 }]], {
    set: ['stepSeconds=10'],
  })
  expect(fields.map(({ isCount }) => isCount)).toEqual([true, false])
})
