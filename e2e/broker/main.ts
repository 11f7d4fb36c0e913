// Downloads the MQTT broker used by tests, unless it is already cached.
import { unpackedProgram } from './package.ts'

await unpackedProgram('mosquitto')
