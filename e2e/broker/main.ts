// Downloads the MQTT broker used by tests, unless it is already cached.
import { ensureUnpackedPackage } from '#build/common/unpack-package.ts'

await ensureUnpackedPackage('mosquitto')
