/* Writes the generated files of an image or audio example: a directory for each node, and in it one for each class. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { Random } from '#training/random.ts'
import { checkNodes, type PreparedData, type PreparedFile, type PrepareRequest } from './prepared.ts'

interface Site<Class extends string> {
  /** Number of files of each class. */
  readonly counts: Readonly<Record<Class, number>>
}

interface MediaExample<Class extends string, Place> {
  readonly classes: readonly Class[]
  /** Nodes take the sites in turn. */
  readonly sites: readonly (Place & Site<Class>)[]
  /** Number of test files of each class from each site. */
  readonly testCount: number
  readonly extension: string
  readonly createFile: (label: Class, site: Place, random: Random) => Uint8Array
}

/** Returns a number that is uniform over [from, to). */
export const drawBetween = (random: Random, from: number, to: number): number =>
  from + ((to - from) * random.uint32()) / 2 ** 32

export function writeMediaFolders<Class extends string, Place>(
  { nodes, outDir, seed }: PrepareRequest,
  { classes, sites, testCount, extension, createFile }: MediaExample<Class, Place>,
): PreparedData {
  checkNodes(nodes)
  if (nodes.includes('test')) throw new RangeError('node test: the test set has that name; choose another')
  const write = (name: string, places: typeof sites, random: Random, count?: number): PreparedFile => {
    const path = join(outDir, name)
    let rows = 0
    for (const { site, label } of places.flatMap((site) => classes.map((label) => ({ site, label })))) {
      for (let index = 0; index < (count ?? site.counts[label]); index++) {
        if (index === 0) mkdirSync(join(path, label), { recursive: true })
        const file = `${String(++rows).padStart(4, '0')}.${extension}`
        writeFileSync(join(path, label, file), createFile(label, site, random))
      }
    }
    return { path, rows }
  }
  const written = nodes.map((node, index) => {
    const site = index % sites.length
    return [node, write(node, sites.slice(site, site + 1), new Random(seed, index + 1))] as const
  })
  return { nodes: new Map(written), test: write('test', sites, new Random(seed), testCount) }
}
