"""One window of Qt WebEngine. Usage: window.py FOLDER USER_AGENT [CHROMIUM_FLAG ...]

DevTools' port is also served at FOLDER/devtools, a Unix socket, which can be reached from outside a network namespace.
"""
import os
import signal
import socket
import sys
import threading

from PyQt5.QtCore import QUrl
from PyQt5.QtWebEngineWidgets import QWebEnginePage, QWebEngineProfile, QWebEngineSettings, QWebEngineView
from PyQt5.QtWidgets import QApplication

folder, user_agent, *flags = sys.argv[1:]
devtools_address = os.environ["QTWEBENGINE_REMOTE_DEBUGGING"]


def in_background(work, *args):
    threading.Thread(target=work, args=args, daemon=True).start()


def end_with_parent():
    while os.read(0, 1):
        pass
    os.killpg(0, signal.SIGKILL)


def copy(source, target):
    try:
        for data in iter(lambda: source.recv(1 << 16), b""):
            target.sendall(data)
        target.shutdown(socket.SHUT_WR)
    except OSError:
        pass


def forward_devtools():
    host, port = devtools_address.split(":")
    server = socket.socket(socket.AF_UNIX)
    server.bind(os.path.join(folder, "devtools"))
    server.listen()
    while True:
        client, _ = server.accept()
        try:
            devtools = socket.create_connection((host, int(port)))
        except OSError:
            client.close()
            continue
        devtools.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        in_background(copy, client, devtools)
        in_background(copy, devtools, client)


class QuietPage(QWebEnginePage):
    def javaScriptConsoleMessage(self, *_):
        pass


def save(download):
    download.setPath(os.path.join(folder, "downloads", os.path.basename(download.path())))
    download.accept()


in_background(end_with_parent)
app = QApplication(["old-chromium", *flags])
profile = QWebEngineProfile("viewer")
profile.setPersistentStoragePath(os.path.join(folder, "storage"))
profile.setCachePath(os.path.join(folder, "cache"))
profile.downloadRequested.connect(save)
if user_agent:
    profile.setHttpUserAgent(user_agent)
view = QWebEngineView()
page = QuietPage(profile, view)
page.settings().setAttribute(QWebEngineSettings.PlaybackRequiresUserGesture, False)
# As for a packaged app on a TV.
page.settings().setAttribute(QWebEngineSettings.LocalContentCanAccessRemoteUrls, True)
view.setPage(page)
view.resize(1280, 720)
view.show()
# In Chromium 69 the first renderer process reports a wrong id for the main frame. DevTools' own page gets a new process.
first_pages = ["about:blank", "http://" + devtools_address + "/json/version", "about:blank"]


def load_next():
    if first_pages:
        page.load(QUrl(first_pages.pop(0)))
    else:
        page.loadFinished.disconnect(load_next)
        in_background(forward_devtools)


page.loadFinished.connect(load_next)
load_next()
app.exec()
