/** Reads values that may be malformed. */
import { BytesError } from '../../core/bytes.ts';

/** Returns `otherwise` if `read` finds bytes that it cannot decode. */
export function unlessMalformed<Result>(otherwise: NoInfer<Result>, read: () => Result): Result {
  try {
    return read();
  } catch (error) {
    if (error instanceof BytesError) return otherwise;
    throw error;
  }
}
