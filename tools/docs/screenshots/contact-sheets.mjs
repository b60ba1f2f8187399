import { join } from 'node:path';

/** How many screenshots a sheet holds, and in how many columns. */
const LAYOUTS = {
  desktop: { most: 4, columns: 2, width: 1_000 },
  phone: { most: 5, columns: 5, width: 390 },
};

/** Puts screenshots of one size side by side. Returns the files written. */
export async function writeContactSheets(browser, shots, folder) {
  const page = await browser.open('about:blank', { viewport: { width: 400, height: 400 } });
  const files = [];
  for (const [size, { most, columns, width }] of Object.entries(LAYOUTS)) {
    const all = shots.filter((shot) => shot.size === size);
    for (let first = 0; all.length > 1 && first < all.length; first += most) {
      const figures = all
        .slice(first, first + most)
        .map(
          ({ name, png }) =>
            `<div>${name}<img width="${width}" src="data:image/png;base64,${png.toString('base64')}"></div>`,
        );
      await page.setContent(`<body style="margin: 8px; background: #888; font: 16px sans-serif; display: grid; gap: 8px;
        grid-template-columns: repeat(${Math.min(columns, figures.length)}, ${width}px)">${figures.join('')}`);
      const path = join(folder, `sheet-${size}-${first / most + 1}.png`);
      await page.screenshot({ path, fullPage: true });
      files.push(path);
    }
  }
  return files;
}
