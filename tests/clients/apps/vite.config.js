export default {
  oxc: { jsx: { runtime: "automatic" } },
  build: { minify: false, rolldownOptions: { input: ["./react/index.html", "./vue/index.html"] } },
};
