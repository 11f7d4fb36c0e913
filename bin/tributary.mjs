#!/usr/bin/env node
// Starts `tributary` from the package's bundle if there is one, otherwise from the sources. Uses only syntax that old
// Node.js versions can parse, so that they print the version error.
// It uses the globals process and URL, because static imports would load before the version check.
const [major, minor] = process.versions.node.split('.').map(Number)
const bundle = new URL('../program/main.mjs', import.meta.url)

// 26.13 is the first release with long-term support. Earlier ones can silently drop parts of a zstd file.
if (major < 26 || (major === 26 && minor < 13)) {
  process.stderr.write(`tributary: needs Node.js 26.13 or newer; this is ${process.versions.node}\n`)
  process.exitCode = 2
} else {
  import('node:fs').then(({ existsSync }) => (existsSync(bundle) ? import(bundle.href) : runSources()))
}

/** Replaces this process (execve), which preserves signal handling, the exit status and the parent process. */
function runSources() {
  if (process.platform === 'win32') {
    process.stderr.write('tributary: an installation from git needs Linux; use WSL\n')
    process.exitCode = 2
    return
  }
  const file = (path) => decodeURIComponent(new URL(path, import.meta.url).pathname)
  const types = [
    '--disable-warning=ExperimentalWarning',
    `--import=${new URL('./sources.mjs', import.meta.url).href}`,
  ]
  process.execve(
    process.execPath,
    [process.execPath, ...process.execArgv, ...types, file('../cli/main.ts'), ...process.argv.slice(2)],
    process.env,
  )
}
