// Images are pulled with IfNotPresent, so an upgrade keeps the old programs if their tag stays the same.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'

import { expect, it } from 'vitest'

import packageDescription from '../../package.json' with { type: 'json' }
import { PRESENT, RELEASES } from './release.ts'

const changelog = readFileSync(join(PRESENT, 'CHANGELOG.md'), 'utf8')
const released = [...changelog.matchAll(/^## (\S+) \(commit `(\w+)`\)$/gm)].map(([, version, commit]) => ({
  version,
  commit,
}))

it('has a working version that no release has', () => {
  expect(released.map(({ version }) => version)).not.toContain(packageDescription.version)
})

it('has a version that means the same to npm, Helm and pip, and is a valid image tag', () => {
  expect(packageDescription.version).toMatch(/^\d+\.\d+\.\d+(-(alpha|beta|rc)\.\d+)?$/)
})

it('lists the working version first in the changelog, and then only releases with their commits', () => {
  expect(changelog.match(/(?<=^## ).*/gm)).toEqual([
    `${packageDescription.version} (unreleased)`,
    ...released.map(({ version, commit }) => `${version} (commit \`${commit}\`)`),
  ])
})

it('tests compatibility with every release in the changelog', () => {
  expect(released.map(({ commit }) => commit).toReversed()).toEqual(RELEASES)
})
