import { describe, expect, it } from 'vitest'
import { Random } from '#training/random.ts'
import type { Split } from './fleet.ts'
import { partitionRows } from './split.ts'

const CLASSES = 5
const rows = { count: 1000, labels: Float32Array.from({ length: 1000 }, (_, row) => row % CLASSES) }
const getClasses = (part: Uint32Array): Set<number> => new Set(Array.from(part, (row) => row % CLASSES))
const parts = (split: Parameters<typeof partitionRows>[0], devices: number, seed = 1): Uint32Array[] =>
  partitionRows(split, rows, devices, new Random(seed))

describe('partitionRows', () => {
  it.each([
    [{ type: 'Even' }, 7],
    [{ type: 'Dirichlet', alpha: 0.01 }, 40],
    [{ type: 'Dirichlet', alpha: 100 }, 400],
    [{ type: 'Classes', classes: 2 }, 40],
  ] as const)(
    'assigns each row to exactly one device and keeps the file order (split: %j)',
    (split, devices) => {
      const all = parts(split, devices)
      expect(all).toHaveLength(devices)
      expect(all.flatMap((part) => [...part]).sort((a, b) => a - b)).toEqual([...rows.labels.keys()])
      for (const part of all) {
        expect(part.length).toBeGreaterThanOrEqual(2)
        expect([...part]).toEqual([...part].sort((a, b) => a - b))
      }
      expect(parts(split, devices)).toEqual(all)
      expect(parts(split, devices, 2)).not.toEqual(all)
    },
  )

  it('gives every device the same number of rows with the Even split', () => {
    expect(new Set(parts({ type: 'Even' }, 8).map(({ length }) => length))).toEqual(new Set([125]))
  })

  it('skews the classes more as the Dirichlet alpha decreases', () => {
    const meanMajorityShare = (alpha: number): number => {
      const shares = parts({ type: 'Dirichlet', alpha }, 10).map((part) => {
        const counts = [...getClasses(part)].map(
          (label) => part.filter((row) => row % CLASSES === label).length,
        )
        return Math.max(...counts) / part.length
      })
      return shares.reduce((sum, share) => sum + share, 0) / shares.length
    }
    expect(meanMajorityShare(1000)).toBeLessThan(0.25)
    expect(meanMajorityShare(0.1)).toBeGreaterThan(0.5)
  })

  it('gives each device the configured number of classes with the Classes split', () => {
    for (const part of parts({ type: 'Classes', classes: 2 }, 20)) expect(getClasses(part).size).toBe(2)
  })

  it.each([
    [{ type: 'Even' }, 501, 'devices is 501; the data has 1000 rows, but each device needs at least 2'],
    [{ type: 'Classes', classes: 6 }, 10, 'data.split.classes is 6; the data has only 5 classes'],
    [{ type: 'Classes', classes: 1 }, 3, '3 devices with 1 each cannot cover all 5 classes'],
  ] as const)('rejects the split %j if there are %i devices', (split, devices, message) => {
    expect(() => parts(split, devices)).toThrow(message)
  })

  it('refuses to split by class if the labels are continuous', () => {
    const measured = { count: 2000, labels: Float32Array.from({ length: 2000 }, (_, row) => row / 7) }
    const split = { type: 'Dirichlet', alpha: 1 } satisfies Split
    expect(() => partitionRows(split, measured, 3, new Random(1))).toThrow('has 2000 distinct values')
  })
})
