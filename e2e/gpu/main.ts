// Fetches the GPU driver that tests compute on, and does nothing when it is there.
import { ensureSoftwareGpu } from './driver.ts'

await ensureSoftwareGpu()
