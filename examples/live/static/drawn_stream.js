// Stands in for your stream: a moon that circles a planet.

const FRAME_MS = 100;

export function drawnStream() {
  const canvas = Object.assign(document.createElement("canvas"), { width: 640, height: 360 });
  const pen = canvas.getContext("2d");
  function disc(colour, x, y, radius) {
    pen.fillStyle = colour;
    pen.beginPath();
    pen.arc(x, y, radius, 0, 2 * Math.PI);
    pen.fill();
  }
  setInterval(() => {
    const angle = Date.now() / 3_000;
    disc("#0b1630", 320, 180, 400);
    disc("#4fd1b8", 320, 180, 70);
    disc("#f3e9c6", 320 + 220 * Math.cos(angle), 180 + 120 * Math.sin(angle), 18);
  }, FRAME_MS);
  return canvas.captureStream();
}
