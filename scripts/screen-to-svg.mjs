// Draws a screen of `tmux capture-pane -e` as SVG. Knows the styles that trib uses: bold, dim and the basic colours.
const [cellWidth, cellHeight, fontSize, margin] = [8.4, 19, 14, 16];
const [background, foreground] = ['#0d1117', '#e6edf3'];
const colours = { 31: '#ff7b72', 32: '#3fb950', 33: '#d29922', 34: '#58a6ff', 35: '#bc8cff', 36: '#39c5cf' };
const fonts = 'Menlo, Consolas, DejaVu Sans Mono, monospace';

// biome-ignore lint/suspicious/noControlCharactersInRegex: an escape sequence begins with one.
const pieces = /\x1b\[([\d;]*)m|( +)|([^\x1b ]+)/g;

/** Returns the style after an SGR code. */
function restyled(style, code) {
  if (code === 0) return {};
  if (code === 1) return { ...style, bold: true };
  if (code === 2) return { ...style, dim: true };
  if (code === 22) return { colour: style.colour };
  if (code === 39 || code in colours) return { ...style, colour: colours[code] };
  if (code === 49) return style;
  throw new Error(`The screen has the unknown style ${code}.`);
}

const pixels = (number) => Number(number.toFixed(1));
const escaped = (text) => text.replace(/[&<>]/g, (character) => `&#${character.charCodeAt(0)};`);

/** Each word has its own position and width, so that columns line up in any font. */
function word(text, column, row, { colour, bold, dim }) {
  const attributes = [
    `x="${pixels(margin + column * cellWidth)}" y="${margin + fontSize + row * cellHeight}"`,
    `textLength="${pixels([...text].length * cellWidth)}"`,
    colour && `fill="${colour}"`,
    bold && 'font-weight="bold"',
    dim && 'opacity=".6"',
  ];
  return `<text ${attributes.filter(Boolean).join(' ')}>${escaped(text)}</text>`;
}

export function screenToSvg(screen, { columns, title }) {
  // A style continues on the next line.
  let style = {};
  const lines = screen.split('\n').map((line, row) => {
    let [column, words] = [0, ''];
    for (const [piece, codes, , text] of line.matchAll(pieces)) {
      if (text !== undefined) words += word(text, column, row, style);
      if (codes === undefined) column += [...piece].length;
      else style = codes.split(';').map(Number).reduce(restyled, style);
    }
    return words;
  });
  const width = pixels(columns * cellWidth + 2 * margin);
  const height = (lines.findLastIndex(Boolean) + 1) * cellHeight + 2 * margin;
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}" role="img">`,
    `<title>${escaped(title)}</title>`,
    `<rect width="${width}" height="${height}" rx="6" fill="${background}"/>`,
    `<g font-family="${fonts}" font-size="${fontSize}" fill="${foreground}">`,
    ...lines.filter(Boolean),
    '</g>',
    '</svg>\n',
  ].join('\n');
}
