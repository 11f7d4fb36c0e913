// Downloads the software GPU driver used by tests, unless it is already cached.
import { ensureSoftwareGpu } from './driver.ts'

await ensureSoftwareGpu()
