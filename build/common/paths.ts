// All cluster and build state is in one git-ignored directory, so deleting the checkout deletes the state too. Only
// what is slow to make and independent of the checkout is in the user's cache directory.
import { createHash } from 'node:crypto'
import os from 'node:os'
import path from 'node:path'

export const checkoutFolder = path.resolve(import.meta.dirname, '..', '..')
export const stateFolder = path.join(checkoutFolder, '.tributary')
export const binFolder = path.join(stateFolder, 'bin')
export const imagesFolder = path.join(stateFolder, 'images')
export const toolModulesFolder = path.join(checkoutFolder, 'build', 'tools', 'modules')

// The XDG specification says to ignore an empty or relative value.
const { XDG_CACHE_HOME = '' } = process.env
const cacheHome = path.isAbsolute(XDG_CACHE_HOME) ? XDG_CACHE_HOME : path.join(os.homedir(), '.cache')
export const cacheFolder = path.join(cacheHome, 'tributary')
export const toolCacheFolder = path.join(cacheFolder, 'bin')

export function clusterFolder(clusterName: string): string {
  return path.join(stateFolder, 'clusters', clusterName)
}

/** Eight hex digits that distinguish this checkout's cluster from all others on the machine. */
export function checkoutDigest(clusterName: string, checkout = checkoutFolder): string {
  return createHash('sha256').update(`${checkout}\0${clusterName}`).digest('hex').slice(0, 8)
}
