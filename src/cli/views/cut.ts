/** Cuts text to the columns of a terminal. cli-truncate does the same, but would add 30 ms to the start of a command. */
import truncatedWidth from 'fast-string-truncated-width';

/** Cuts a text without colours to `width` columns; wide characters take two. */
export function cut(text: string, width: number, ellipsis = '…'): string {
  const { index, ellipsed } = truncatedWidth(text, { limit: width, ellipsis });
  return text.slice(0, index) + (ellipsed ? ellipsis : '');
}
