#!/usr/bin/env node
// Release 0.1.0 documented this path as the command-line tool, so scripts may still use it. It replaces its own process with
// cli/main.ts: federation/ may not import the tool, and signals and the exit status pass through unchanged.
import { fileURLToPath } from 'node:url'

const tool = fileURLToPath(new URL('../../cli/main.ts', import.meta.url))

if (!process.execve) throw new Error(`this Node.js cannot replace its process; run ${tool} instead`)
process.execve(
  process.execPath,
  [process.execPath, ...process.execArgv, tool, ...process.argv.slice(2)],
  process.env,
)
