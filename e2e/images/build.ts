// Keeps `node e2e/images/build.ts [ARCH]`, which the 0.1.0 README documents, working.
import '#build/images/build.ts'
