#!/usr/bin/env node
// Installed as kubectl_complete-tributary, which kubectl runs to complete the arguments of `kubectl tributary`.
import process from 'node:process'

process.argv.splice(2, 0, '__complete', '--')
await import('./tributary.mjs')
