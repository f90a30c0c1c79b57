// The backend and the cluster of examples/web-chat answer under the origin of this page.
export default {
  server: { proxy: { "/token": "http://127.0.0.1:8000", "/me/": "http://127.0.0.1:5002" } },
};
