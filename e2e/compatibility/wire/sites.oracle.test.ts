// Gives today's signed documents to the readers of 0.4.0, the first release with sites. sites.test.ts has the last release.
import { WITH_SITES } from '../release.ts'
import { SITE_DOCUMENT_FORMATS } from '../stored/formats/site-documents.ts'
import { describeSignedDocuments } from './signed-documents.ts'

describeSignedDocuments(WITH_SITES, SITE_DOCUMENT_FORMATS)
