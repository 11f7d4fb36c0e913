// Tests that 0.4.0, the first with sites, reads today's signed documents. sites.test.ts covers the newest release.
import { WITH_SITES } from '../release.ts'
import { SITE_DOCUMENT_FORMATS } from '../stored/formats/site-documents.ts'
import { describeSignedDocuments } from './signed-documents.ts'

describeSignedDocuments(WITH_SITES, SITE_DOCUMENT_FORMATS)
