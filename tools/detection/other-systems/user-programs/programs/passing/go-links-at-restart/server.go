// Sets of numbers. A restart keeps the state that it found as a backup.
package main

import (
	"encoding/json"
	"fmt"
	"log"
	"net/http"
	"os"
	"strings"
	"sync"
	"time"
)

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func flush(path string) {
	file, err := os.Open(path)
	must(err)
	must(file.Sync())
	must(file.Close())
}

func main() {
	sets := map[string][]json.Number{}
	if stored, err := os.ReadFile("sets.json"); err == nil {
		must(json.Unmarshal(stored, &sets))
		must(os.Link("sets.json", fmt.Sprintf("%s/backup-%d", os.Args[3], time.Now().UnixNano())))
	}
	var lock sync.Mutex
	ticks := time.Tick(5 * time.Millisecond)
	must(http.ListenAndServe(os.Args[1]+":"+os.Args[2], http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		parts := strings.Split(r.URL.Path, "/")
		lock.Lock()
		defer lock.Unlock()
		if parts[1] == "add" {
			<-ticks
			sets[parts[2]] = append(sets[parts[2]], json.Number(parts[3]))
			text, _ := json.Marshal(sets)
			must(os.WriteFile("next.json", text, 0o644))
			flush("next.json")
			must(os.Rename("next.json", "sets.json"))
			flush(".")
		}
		json.NewEncoder(w).Encode(append([]json.Number{}, sets[parts[2]]...))
	})))
}
