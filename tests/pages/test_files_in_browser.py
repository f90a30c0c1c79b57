"""Chromium with the addresses of files, an early refusal, and the upload form at /docs."""

import io
import threading
import wave
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer

import pytest
from helpers.clients.file_rig import FileRig, photo
from helpers.cores.http_rig import KEY
from helpers.real.file_stores import FilePlace
from helpers.repository import TESTS

pytestmark = pytest.mark.needs_chromium


@pytest.fixture(scope="module")
def rig(tmp_path_factory):
    with FileRig(FilePlace(tmp_path_factory.mktemp("files")), user_bytes_max=1_000_000) as found:
        yield found


def second_of_silence():
    content = io.BytesIO()
    with wave.open(content, "wb") as sound:
        sound.setparams((1, 2, 8_000, 0, "NONE", ""))
        sound.writeframes(bytes(16_000))
    return content.getvalue()


def test_a_picture_and_a_sound_open_in_their_own_tab(rig, chromium):
    site = rig.client.base_url
    page = chromium.open(f"{site}{rig.stored(photo())['url']}")
    page.wait("document.images[0].naturalHeight === 900")
    page.go(f"{site}{rig.stored(second_of_silence(), name='a.wav')['url']}")
    page.wait("document.querySelector('video').duration === 1")


@pytest.mark.needs_node
def test_the_client_of_tus_resumes_and_cancels_from_another_origin(rig, chromium):
    folder = TESTS / "clients/node_modules/tus-js-client/dist"
    handler = partial(SimpleHTTPRequestHandler, directory=folder)
    with ThreadingHTTPServer(("127.0.0.1", 0), handler) as site:
        threading.Thread(target=site.serve_forever, args=(0.01,), daemon=True).start()
        origin = f"http://127.0.0.1:{site.server_port}"
        page = chromium.open(origin)
        page.run("import('/tus.js').then(() => true)")
        site.shutdown()
    api = rig.upgraded().listen(me="yes", cors_origins=origin).base_url
    began_at, size, status = page.run(f"""(async () => {{
      const headers = {rig.login_of("ann")};
      const send = (options) => new Promise((resolve, onError) => {{
        const upload = new tus.Upload(new Blob([new Uint8Array(300_000)]), {{
          headers, onError, chunkSize: 100_000, ...options(() => resolve(upload)),
        }});
        upload.start();
      }});
      const endpoint = "{api}/me/file/uploads/?channel_id=team&channel_type=2&client_msg_no=tus";
      const first = await send((end) => ({{ endpoint, onChunkComplete: end }}));
      await first.abort();
      const offsets = [];
      const onChunkComplete = (size, offset) => offsets.push(offset - size);
      const uploadUrl = first.url;
      const second = await send((onSuccess) => ({{ uploadUrl, onChunkComplete, onSuccess }}));
      const {{ size }} = await (await fetch(first.url, {{ headers }})).json();
      await second.abort(true);
      return [offsets[0], size, (await fetch(first.url, {{ headers }})).status];
    }})()""")
    assert (began_at >= 100_000, size, status) == (True, 300_000, 404)


def test_a_page_cannot_run_an_upload_and_sees_an_early_refusal(rig, chromium):
    page = chromium.open(f"{rig.client.base_url}/docs")
    url = rig.stored(b"export default 1", name="a.js")["url"]
    assert page.run(f"import('{url}').then(() => 'ran', () => 'refused')") == "refused"

    page.click("#POST-file-upload .try")
    page.write("#POST-file-upload [name=key]", KEY)
    for size, answer in ((30_000_000, "quota_exceeded"), (3, "/me/files/")):
        page.run(f"""{{
          const picked = new DataTransfer();
          picked.items.add(new File([new Uint8Array({size})], "a.bin"));
          document.querySelector("#POST-file-upload [name=file]").files = picked.files;
        }}""")
        page.click("#POST-file-upload [name=send]")
        page.wait_text(answer, "#POST-file-upload .trial pre")
