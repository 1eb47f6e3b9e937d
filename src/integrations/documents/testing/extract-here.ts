/** An extractor without a process and without limits of time, for tests on a driven clock. */
import { type Extractor, packTexts } from '../../../mail/search/attachment-text.ts';
import { attachedFiles, fileText } from '../file-text.ts';
import { documentLimits } from '../limits.ts';

export const extractHere: Extractor = async (message) => {
  const files = [...attachedFiles(await message.read(0, message.sizeBytes))];
  const texts = await Promise.all(files.map((file) => fileText(file, documentLimits)));
  return { packed: packTexts(texts.map(({ folded }) => folded)), isWhole: texts.every(({ isWhole }) => isWhole) };
};
