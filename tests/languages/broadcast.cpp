// A node for the broadcast challenges. A thread sends each peer its unacknowledged values.
// With --flood, the node sends each value once, without retries.
#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <iostream>
#include <iterator>
#include <map>
#include <mutex>
#include <set>
#include <sstream>
#include <string>
#include <thread>

using Values = std::set<int>;

bool flood;
std::mutex lock;
std::string me;
Values seen;
std::map<std::string, Values> unacknowledged;

void send(const std::string &dest, const std::string &body) {
    std::cout << R"({"src":")" << me << R"(","dest":")" << dest << R"(","body":{)" << body << "}}" << std::endl;
}

std::string list(const Values &values) {
    std::ostringstream text;
    for (int value : values) {
        text << (text.tellp() > 0 ? "," : "") << value;
    }
    return "[" + text.str() + "]";
}

void gossip(const std::string &dest, const Values &values) {
    if (!values.empty()) {
        send(dest, R"("type":"gossip","values":)" + list(values));
    }
}

void gossip_to_all() {
    while (true) {
        std::this_thread::sleep_for(std::chrono::milliseconds(200));
        std::lock_guard guard(lock);
        for (const auto &[peer, missing] : unacknowledged) {
            gossip(peer, missing);
        }
    }
}

void learn(const Values &values) {
    Values fresh;
    std::set_difference(values.begin(), values.end(), seen.begin(), seen.end(), std::inserter(fresh, fresh.end()));
    seen.insert(fresh.begin(), fresh.end());
    for (auto &[peer, missing] : unacknowledged) {
        missing.insert(fresh.begin(), fresh.end());
        if (flood) {
            gossip(peer, fresh);
        }
    }
}

// Returns the value of a field. C++ has no JSON parser, and these messages need no complete one.
std::string field(const std::string &line, const std::string &name) {
    auto start = line.find("\"" + name + "\":");
    if (start == std::string::npos) {
        return "";
    }
    start = line.find_first_not_of(" ", start + name.size() + 3);
    auto ends = line[start] == '[' ? "]" : line[start] == '"' ? "\"" : ",}";
    start += line[start] == '[' || line[start] == '"';
    return line.substr(start, line.find_first_of(ends, start) - start);
}

template <typename Item> std::set<Item> items(std::string text) {
    std::replace_if(text.begin(), text.end(), [](char it) { return it == ',' || it == '"'; }, ' ');
    std::istringstream words(text);
    return {std::istream_iterator<Item>(words), {}};
}

void handle(const std::string &line) {
    std::lock_guard guard(lock);
    auto src = field(line, "src"), type = field(line, "type");
    auto values = items<int>(field(line, "values"));
    std::string reply;
    if (type == "init") {
        me = field(line, "node_id");
        for (const auto &node : items<std::string>(field(line, "node_ids"))) {
            if (node != me) {
                unacknowledged[node];
            }
        }
        if (!flood) {
            std::thread(gossip_to_all).detach();
        }
    } else if (type == "broadcast") {
        learn({std::stoi(field(line, "message"))});
    } else if (type == "read") {
        reply = R"(,"messages":)" + list(seen);
    } else if (type == "gossip") {
        learn(values);
        return send(src, R"("type":"gossip_ok","values":)" + list(values));
    } else if (type == "gossip_ok") {
        for (int value : values) {
            unacknowledged[src].erase(value);
        }
        return;
    }
    send(src, R"("type":")" + type + R"(_ok","in_reply_to":)" + field(line, "msg_id") + reply);
}

int main(int count, char **arguments) {
    flood = count > 1 && std::string(arguments[1]) == "--flood";
    for (std::string line; std::getline(std::cin, line);) {
        handle(line);
    }
    std::quick_exit(0);
}
