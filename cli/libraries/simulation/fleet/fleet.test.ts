import { describe, expect, it } from 'vitest'
import { readFleet } from './fleet.ts'

const SHARED = 'devices: 9\ndata: { file: a.csv, split: { type: Even } }\n'

describe('readFleet', () => {
  it('creates one device per data directory if fleet.yaml is missing', () => {
    expect(readFleet(undefined)).toEqual({
      data: { split: { type: 'Folders' } },
      seed: 1,
    })
  })

  it('splits the data evenly if only the device count is set', () => {
    expect(readFleet('devices: 3').data).toEqual({ split: { type: 'Even' } })
  })

  it('accepts Kubernetes quantities', () => {
    const { bytesPerSecond } = readFleet(`${SHARED}bytesPerSecond: { median: 125k, spread: 10 }`)
    expect(bytesPerSecond).toEqual({ median: 125_000, spread: 10 })
  })

  it.each([
    ['devices: 0', 'devices is 0; expected an integer from 1 to 10000'],
    [
      'devices: 3\ndata: { split: { type: Folders } }',
      'devices is 3; remove it, because each directory under data/ is one device',
    ],
    ['data: { file: a.csv }', 'devices is missing; set the number of devices that share the data'],
    [
      'data: { split: { type: Column, column: a } }',
      'data.file is missing; set it to the file that contains the column',
    ],
    ['data: { file: a.csv, split: { type: Folders } }', 'data.file is "a.csv"; remove it, or set data.split'],
    ['data: { split: { type: Random } }', 'data.split.type is "Random"; expected Folders, Even, Dirichlet,'],
    ['data: { split: { type: Dirichlet, alpha: 0 } }', 'data.split.alpha is 0; expected a number above 0'],
    ['bytesPerSecond: { median: 12x }', 'bytesPerSecond.median is "12x"; expected a number or a quantity'],
    [
      'secondsPerStep: { median: 1, spread: 0.5 }',
      'secondsPerStep.spread is 0.5; expected a number from 1 to',
    ],
    ['offline: { share: 1, seconds: 5 }', 'offline.share is 1; expected a number from 0 to 0.9'],
    ['offline: { share: 0.1 }', 'offline.seconds is missing; expected a number above 0'],
    ['bytesPerSecond: 2k', 'bytesPerSecond is "2k"; expected { median: VALUE }'],
    ['bytesPerSecond: { min: 2k, max: 1k }', 'or min and a max that is not below it'],
    ['bytesPerSecond: { median: 2k, max: 3k }', 'expected either median'],
    ['battery: { charge: 0.4 }', 'battery.charge is 0.4; expected a percentage from 0% to 100%'],
    ['groups: [{ profile: a }]', 'groups.0.devices is missing; expected the number of devices'],
    ['startTime: tonight', 'startTime is "tonight"; expected a time such as'],
    ['colour: red', 'unknown field "colour"'],
    ['data: { split: { type: Folders, alpha: 1 } }', 'unknown field "data.split.alpha"'],
    ['seed: [', 'fleet.yaml: '],
  ])('names the invalid field when it rejects %j', (text, message) => {
    expect(() => readFleet(text)).toThrow(message)
  })
})
