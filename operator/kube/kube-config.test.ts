import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { loadUserKubeConfig } from './kube-config.ts'

let home: string
beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), 'tributary-home-'))
  vi.stubEnv('HOME', home)
  vi.stubEnv('KUBECONFIG', '')
})
afterEach(() => {
  vi.unstubAllEnvs()
  rmSync(home, { recursive: true })
})

it('reports that there is no kubeconfig, instead of making up a server', () => {
  expect(() => loadUserKubeConfig({})).toThrow('no kubeconfig was found; pass --kubeconfig')
})

it('names a missing kubeconfig and the setting that names it', () => {
  const file = join(home, 'gone')
  expect(() => loadUserKubeConfig({ file })).toThrow(
    `kubeconfig ${file} does not exist; correct --kubeconfig`,
  )
  vi.stubEnv('KUBECONFIG', file)
  expect(() => loadUserKubeConfig({})).toThrow(`kubeconfig ${file} does not exist; correct KUBECONFIG`)
})
