export default {
  esbuild: { jsx: "automatic" },
  build: { minify: false, rollupOptions: { input: ["./react/index.html", "./vue/index.html"] } },
};
