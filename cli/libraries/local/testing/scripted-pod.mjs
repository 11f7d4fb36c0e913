// Fake edge program for tests. Each start consumes one "code message" line of the `steps` file and exits with it; once
// none is left, it runs until stopped.
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import process from 'node:process'

const value = (flag) =>
  process.argv.find((argument) => argument.startsWith(`--${flag}=`))?.split('=')[1] ?? ''
const file = `${value('work-folder')}/steps`
const [step = '', ...rest] = existsSync(file) ? readFileSync(file, 'utf8').split('\n') : []
if (step !== '') {
  const [code, message = ''] = step.split(' ')
  writeFileSync(file, rest.join('\n'))
  writeFileSync(value('termination-log'), message)
  process.exit(Number(code))
}
process.on('SIGTERM', () => process.exit(143))
process.on('disconnect', () => process.exit(1))
// Tests wait for this file, so write it last and atomically.
const running = `${value('work-folder')}/running`
writeFileSync(`${running}.partial`, readFileSync(value('token-file')))
renameSync(`${running}.partial`, running)
