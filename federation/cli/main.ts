#!/usr/bin/env node
// The CLI path documented in release 0.1.0, kept for old scripts. It execs cli/main.ts, because federation/ may not
// import the CLI; signals and the exit status pass through unchanged.
import { fileURLToPath } from 'node:url'

const tool = fileURLToPath(new URL('../../cli/main.ts', import.meta.url))

if (!process.execve) throw new Error(`this Node.js cannot replace its process; run ${tool} instead`)
process.execve(
  process.execPath,
  [process.execPath, ...process.execArgv, tool, ...process.argv.slice(2)],
  process.env,
)
