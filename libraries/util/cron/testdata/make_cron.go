// Records when robfig/cron v3.0.1, the parser of CronJobs, runs seeded random schedules in UTC.
// In a module that requires it: go run make_cron.go 300 > cron.tsv
package main

import (
	"fmt"
	"math/rand"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/robfig/cron/v3"
)

var random = rand.New(rand.NewSource(1))

func pick(texts ...string) string { return texts[random.Intn(len(texts))] }

func field(first, last int, names ...string) string {
	value := func(number int) string {
		if len(names) == 0 {
			return fmt.Sprintf(pick("%d", "%d", "%02d"), number)
		}
		name := names[number-first]
		return pick(strconv.Itoa(number), name, strings.ToLower(name), strings.ToUpper(name))
	}
	part := func() string {
		low := first + random.Intn(last-first+1)
		from, to := value(low), value(low+random.Intn(last-low+1))
		base := pick("*", "*", "?", from, from, from+"-"+to, value(first)+"-"+value(last))
		return base + pick("", "", "", "", "/1", "/2", "/3", "/15", "/90")
	}
	return pick(part(), part(), part(), part()+","+part())
}

func main() {
	count, _ := strconv.Atoi(os.Args[1])
	schedules := strings.Fields("@yearly @annually @monthly @weekly @daily @midnight @hourly")
	for len(schedules) < count {
		schedules = append(schedules, strings.Join([]string{
			pick("0", field(0, 59)), pick("0", field(0, 23)), field(1, 31),
			pick("*", field(1, 12, strings.Fields("Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec")...)),
			field(0, 6, strings.Fields("Sun Mon Tue Wed Thu Fri Sat")...),
		}, pick(" ", " ", " ", "  ")))
	}
	for _, text := range schedules {
		schedule, err := cron.ParseStandard(text)
		if err != nil {
			panic(err)
		}
		at := time.Unix(1767225600+random.Int63n(4*365*86400), 0).UTC()
		fmt.Printf("%s\t%d", text, at.Unix())
		for i := 0; i < 3; i++ {
			if at = schedule.Next(at); at.IsZero() {
				break
			}
			fmt.Printf("\t%d", at.Unix())
		}
		fmt.Println()
	}
}
