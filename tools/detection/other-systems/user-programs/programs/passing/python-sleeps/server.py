"""Sets of numbers. A thread commits the waiting additions in groups."""
import json
import os
import queue
import subprocess
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

sets = json.load(open('sets.json')) if os.path.exists('sets.json') else {}
waiting = queue.Queue()


def commit():
    global sets
    while True:
        group = [waiting.get()]
        time.sleep(0.01)
        while not waiting.empty():
            group.append(waiting.get())
        changed = dict(sets)
        for key, value, _ in group:
            changed[key] = changed.get(key, []) + [value]
        with open('next.json', 'w') as file:
            json.dump(changed, file)
            file.flush()
            os.fsync(file.fileno())
        os.replace('next.json', 'sets.json')
        subprocess.run(['sync', '.'], check=True, timeout=600)
        sets = changed
        for _, _, done in group:
            done.set()


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        _, f, key, value = self.path.split('/')
        if f == 'add':
            done = threading.Event()
            waiting.put((key, int(value), done))
            if not done.wait(5):
                return self.send_error(503)
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps(sets.get(key, [])).encode())


def tick():
    """Sleeps before the runner can know that this program needs another clock library."""
    while True:
        time.sleep(0.05)


threading.Thread(target=tick, daemon=True).start()
threading.Thread(target=commit, daemon=True).start()
ThreadingHTTPServer((sys.argv[1], int(sys.argv[2])), Handler).serve_forever()
